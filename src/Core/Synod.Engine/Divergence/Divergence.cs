using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Divergence;

/// <summary>Sends this node's effect sums to the peers, and compares theirs.</summary>
internal sealed class DivergenceExchange(
    NodeOptions options, Configuration configuration, Mailbox<EffectSumAt> own, IPeers peers, Slot begun)
{
    private readonly ByteWriter _packet = new(64);
    private IReadOnlyList<NodeId> _members = configuration.Members;
    private DivergenceJudge _judge = JudgeOf(options.Self, configuration, begun);

    /// <summary>Why this node must stop, or null.</summary>
    public string? Fault { get; private set; }

    /// <summary>Begins the comparisons anew, because other voters form the majority from now on.</summary>
    public void Reconfigure(Configuration next, Slot chosenUpTo)
    {
        Check.That(Fault is null);
        _members = next.Members;
        _judge = JudgeOf(options.Self, next, chosenUpTo);
    }

    public void Turn()
    {
        while (own.TryTake(out var at))
        {
            Fault ??= _judge.Take(options.Self, at);
            if (!DivergenceJudge.IsCompared(at.Slot))
            {
                continue; // It shows only the slot that this node has reached by a snapshot.
            }
            _packet.Clear();
            EffectSumPacket.Write(_packet, options.ClusterId, at);
            foreach (var member in _members)
            {
                if (member != options.Self)
                {
                    peers.TrySend(member, PeerLane.Control, _packet.Span);
                }
            }
        }
    }

    /// <summary>Takes a peer's sum.</summary>
    /// <returns>False if the packet is malformed.</returns>
    public bool Take(NodeId from, ReadOnlyMemory<byte> packet)
    {
        if (!EffectSumPacket.TryRead(packet, options.ClusterId, out var at))
        {
            return false;
        }
        Fault ??= _judge.Take(from, at);
        return true;
    }

    private static DivergenceJudge JudgeOf(NodeId self, Configuration configuration, Slot begun) =>
        new(self, [.. configuration.Voters.Union([self])], begun);
}
