using Microsoft.Extensions.Logging;

namespace Synod.Transport.Links;

/// <summary>Options, events and log that all links of a node share.</summary>
internal sealed record LinkEnvironment(TcpPeersOptions Options, EventQueue<Lane> Events, ILogger Log);
