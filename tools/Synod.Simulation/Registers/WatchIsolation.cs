using System.Text;
using Synod.Paxos;
using Synod.Simulation.Network;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers;

/// <summary>
/// Cuts off the node of a watch until the other members have written, deleted and removed the watched register. That
/// node keeps its process and its watch. Afterwards only the horizons show that the register can have changed.
/// </summary>
/// <remarks>A random partition seldom begins between a watch and the next write, and lasts until the removal.</remarks>
internal sealed class WatchIsolation(RegisterWorld world, Chance chance)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    /// <summary>Other faults can prevent the removal, so the wait for it has a limit.</summary>
    private static readonly TimeSpan RemovalWaitMax = TimeSpan.FromSeconds(2);

    private RegisterMachine? _isolated;
    private bool _isStopped;

    /// <summary>How often the other members have removed the register during an isolation.</summary>
    public int Removals { get; private set; }

    /// <summary>Whether a node is cut off.</summary>
    public bool IsActive => _isolated is not null;

    /// <summary>The members except the isolated node.</summary>
    public IReadOnlyList<RegisterMachine> Others => [.. world.Core.Where(machine => machine != _isolated)];

    public void Begin(RegisterMachine machine)
    {
        if (_isStopped)
        {
            return;
        }
        _isolated = machine;
        world.Scheduler.Say($"{machine} is cut off during a watch");
        // Peers notice a reset at once. Otherwise they skip the node only after it has left their questions unanswered.
        var resets = chance.OneIn(2);
        foreach (var (from, to, conditions) in LinksOf(machine))
        {
            conditions.IsCut = true;
            conditions.Keeps = false;
            if (resets && from == machine.Index)
            {
                world.Network.Reset(from, to);
            }
        }
    }

    /// <summary>Waits until the other members lack a deleted register, ends the isolation, and continues.</summary>
    public void EndAfterRemoval(string key, Action then) =>
        AwaitRemoval(Encoding.ASCII.GetBytes(key), world.Scheduler.Now + RemovalWaitMax, then);

    public void End()
    {
        if (_isolated is null)
        {
            return;
        }
        world.Scheduler.Say($"{_isolated} is no longer cut off");
        foreach (var (from, to, _) in LinksOf(_isolated))
        {
            world.Network.Heal(from, to);
        }
        _isolated = null;
    }

    /// <summary>No further isolation begins. The caller heals the network.</summary>
    public void Stop()
    {
        _isStopped = true;
        _isolated = null;
    }

    private static bool Lacks(RegisterMachine machine, byte[] key) =>
        machine.Process is { IsRunning: true } process && !process.Node.Table.TryView(key, out _);

    private void AwaitRemoval(byte[] key, Instant deadline, Action then)
    {
        if (IsActive && Others.All(machine => Lacks(machine, key)))
        {
            Removals++;
        }
        else if (IsActive && world.Scheduler.Now < deadline)
        {
            world.Scheduler.After(LookEvery, () => AwaitRemoval(key, deadline, then));
            return;
        }
        End();
        then();
    }

    private IEnumerable<(int From, int To, LinkConditions Conditions)> LinksOf(RegisterMachine machine) =>
        world.Network.All().Where(link => link.From == machine.Index || link.To == machine.Index);
}
