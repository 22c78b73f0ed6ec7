using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Paxos.Multi;
using Synod.Simulation.Network;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulator.Apis;

/// <summary>
/// Helps clients to renew while the leader's verdict on their session or lease is under way. A command takes only
/// milliseconds, so random times miss it.
/// </summary>
internal sealed class DeadlineFaults
{
    private readonly World _world;
    private readonly Chance _chance;

    /// <param name="world">The world.</param>
    /// <param name="chance">Draws the faults.</param>
    /// <param name="proposed">Gets each command that a leader sends to a peer.</param>
    public DeadlineFaults(World world, Chance chance, Action<ReadOnlySpan<byte>> proposed)
    {
        _world = world;
        _chance = chance;
        world.Network.OnSent += (_, _, _, frame) => PacketText.ForEach(frame, Take);

        void Take(MessageKind kind, ReadOnlyMemory<byte> body)
        {
            if (kind != MessageKind.Accept)
            {
                return;
            }
            var reader = new ByteReader(body);
            reader.Ballot();
            reader.Slot();
            reader.Slot();
            if (reader.Decree() is { Kind: DecreeKind.Command } decree
                && CommandEnvelope.TryRead(decree.Value.Span, out var envelope, out var command)
                && envelope.Kind != EnvelopeKind.OpenSession && !command.IsEmpty)
            {
                proposed(command);
            }
        }
    }

    /// <summary>
    /// Stalls all disks, so that the verdict stays under way. A renewal needs no disk. After a long stall, the leader
    /// ends other sessions or leases without a warning before. A change of leader then shows what the log has kept.
    /// </summary>
    public void DelayVerdict()
    {
        if (_world.IsHealed)
        {
            return;
        }
        var isLong = _chance.OneIn(4);
        var stall = isLong ? _chance.Milliseconds(1500, 2800) : _chance.Milliseconds(10, 80);
        var end = _world.Scheduler.Now + stall;
        foreach (var machine in _world.Machines.Where(machine => machine.Disk.StalledUntil < end))
        {
            machine.Disk.StalledUntil = end;
        }
        if (!isLong && _chance.OneIn(2))
        {
            _world.Scheduler.After(stall + _chance.Milliseconds(0, 20), TransferLeadership);
        }
    }

    private void TransferLeadership()
    {
        if (!_world.IsHealed && _world.Leader() is { } leader)
        {
            leader.Life!.Node!.TransferLeadership(_chance.Pick([.. _world.Machines.Where(m => m != leader)]).Id);
        }
    }
}
