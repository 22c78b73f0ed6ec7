using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Messages;
using Synod.Simulation.Faults;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers;

/// <summary>
/// Suspends a machine just after it has proposed a value. Its clock stands still, and the frames for it are lost. So
/// its request is still open when it continues, whatever the others have done to that register meanwhile.
/// </summary>
internal sealed class SuspendedProposers(RegisterWorld world, Chance chance)
{
    private static readonly TimeSpan SuspendedMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(300);

    private Instant _nextAt;
    private bool _isStopped;

    public void Start() => world.Network.OnSent += (from, _, _, frame) =>
    {
        if (!_isStopped && world.Scheduler.Now >= _nextAt && IsProposal(frame))
        {
            var time = chance.Between(TimeSpan.Zero, SuspendedMax);
            _nextAt = world.Scheduler.Now + time + chance.Between(TimeSpan.Zero, PauseMax);
            // The proposal must still leave for the other peers.
            world.Scheduler.After(TimeSpan.Zero, () => Suspend(world.Machines[from], time));
        }
    };

    /// <summary>The caller heals the network, and lets the machines continue.</summary>
    public void Stop() => _isStopped = true;

    private static bool IsProposal(ReadOnlyMemory<byte> frame) => FrameKind.Of(frame.ToArray()) is
    {
        Packet: PacketKind.Registers,
        Message: (byte)MessageKind.Accept or (byte)MessageKind.ConditionalAccept or (byte)MessageKind.AcceptPatch,
    };

    private void Suspend(RegisterMachine machine, TimeSpan time)
    {
        if (_isStopped)
        {
            return;
        }
        var inbound = world.Network.All().Where(link => link.To == machine.Index).ToList();
        machine.Pause(withClock: true);
        foreach (var (_, _, conditions) in inbound)
        {
            conditions.IsCut = true;
            conditions.Keeps = false;
        }
        world.Scheduler.After(time, () =>
        {
            inbound.ForEach(link => world.Network.Heal(link.From, link.To));
            machine.Resume();
        });
    }
}
