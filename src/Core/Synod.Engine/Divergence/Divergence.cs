using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Divergence;

/// <summary>Sends this node's effect sums to the peers, and compares theirs.</summary>
internal sealed class DivergenceExchange(
    NodeOptions options, Configuration configuration, Mailbox<EffectSumAt> own, IPeers peers, Slot begun)
{
    private readonly DivergenceJudge _judge = new(options.Self, [.. configuration.Voters.Union([options.Self])], begun);
    private readonly ByteWriter _packet = new(64);

    /// <summary>Why this node must stop, or null.</summary>
    public string? Fault { get; private set; }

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
            foreach (var member in configuration.Members)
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
}
