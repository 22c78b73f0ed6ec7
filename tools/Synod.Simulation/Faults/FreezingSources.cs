using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Network;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Faults;

/// <summary>
/// Freezes peers at the moment when a lagging node asks for decrees. If all of them freeze, the node learns to expect
/// slow answers. If only the asked one freezes, the node must ask another one nevertheless.
/// </summary>
internal sealed class FreezingSources(World world, Machine lagging, Chance chance)
{
    private bool _isFreezing;
    private Slot _lastAsked;

    public bool IsStopped { get; set; }

    public int FreezesOfOne { get; private set; }

    public int FreezesOfAll { get; private set; }

    public void Start() => world.Network.OnSent += (from, to, _, frame) =>
    {
        if (from == lagging.Index && !_isFreezing && !IsStopped)
        {
            PacketText.ForEach(frame, (kind, body) => Sent(kind, body, world.Machines[to]));
        }
    };

    private void Sent(MessageKind kind, ReadOnlyMemory<byte> body, Machine asked)
    {
        // A repeated request passes, so that the node gets an answer between two freezes.
        if (kind != MessageKind.CatchUp || new ByteReader(body).Slot() is var first && first == _lastAsked)
        {
            return;
        }
        _lastAsked = first;
        var isAlone = chance.OneIn(3);
        List<Machine> frozen = isAlone ? [asked] : [.. world.Machines.Where(machine => machine != lagging)];
        var timeout = world.Options.Replica.ElectionTimeout;
        _isFreezing = true;
        FreezesOfOne += isAlone ? 1 : 0;
        FreezesOfAll += isAlone ? 0 : 1;
        frozen.ForEach(static machine => machine.Pause());
        world.Scheduler.After(isAlone ? timeout * 4 : chance.Between(timeout, timeout * 3), () =>
        {
            frozen.ForEach(static machine => machine.Resume());
            _isFreezing = false;
        });
    }
}
