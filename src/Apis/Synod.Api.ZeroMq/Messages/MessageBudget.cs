using Synod.Hosting.Limits;
using Synod.Node.Limits;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Messages;

/// <summary>The budget of the host for a parser, whose package clients also use without the host.</summary>
internal sealed class MessageBudget(MemoryShare share) : ByteBudget(share), IMessageBudget;
