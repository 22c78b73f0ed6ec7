using Microsoft.Extensions.Logging;
using Synod.Transport.Handshakes;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>Options, events, log and sockets that all links of a node share.</summary>
internal sealed class LinkContext(ZeroMqPeersOptions options, EventQueue<Lane> events, ILogger log, SocketLoop loop)
{
    private readonly long _start = options.Clock.GetTimestamp();
    private volatile bool _isHeld;

    /// <summary>The members and their keys change, under the lock of the loop.</summary>
    public ZeroMqPeersOptions Options { get; set; } = options;

    public EventQueue<Lane> Events => events;

    public RemovedPeers Removed { get; } = new(options.Clock);

    public ILogger Log => log;

    public SocketLoop Loop => loop;

    /// <summary>The time since this object was created.</summary>
    public TimeSpan Now => Options.Clock.GetElapsedTime(_start);

    /// <summary>Whether the owner has announced a flush, so that frames can wait for it.</summary>
    public bool IsHeld
    {
        get => _isHeld;
        set => _isHeld = value;
    }
}
