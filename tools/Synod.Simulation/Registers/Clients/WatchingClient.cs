using Synod.Registers.Requests;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers.Clients;

/// <summary>
/// Watches a missing key, writes and deletes it, and looks at it again after a pause. No other client uses the key, so
/// the nodes have time to remove it. A <see cref="WatchIsolation"/> can cut off the node of the watch meanwhile.
/// </summary>
internal sealed class WatchingClient(RegisterWorld world, Chance chance) : IKeyCaller
{
    private const int Number = -2;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    private readonly string _key = KeyNames.ValueAt(world.Options.Values);
    private KeyOperation? _watch;

    /// <summary>The request without an answer, or null.</summary>
    public KeyOperation? Pending { get; private set; }

    public void Start() => Call(KeyOperationKind.Get, RetryAfter);

    /// <summary>The process has ended, or has not answered for too long.</summary>
    public void GiveUpOn(RegisterProcess process)
    {
        if (Pending is { } pending && pending.Process == process)
        {
            End(pending, Ending.Unknown);
        }
    }

    public void Answered(KeyOperation operation, RegisterFailure? failure, Action take)
    {
        operation.Endings++;
        if (operation == Pending)
        {
            take();
            End(operation, failure is null ? Ending.Done
                : failure == RegisterFailure.Unknown ? Ending.Unknown : Ending.NotDone);
        }
    }

    private void End(KeyOperation operation, Ending ending)
    {
        world.History.Answer(operation, ending);
        Pending = null;
        switch (ending == Ending.Done ? operation.Kind : KeyOperationKind.Look)
        {
            case KeyOperationKind.Get:
                // A node that holds a tombstone would notice the removal without the watch.
                if (operation.Version == 0)
                {
                    world.WatchIsolation?.Begin(operation.Process.Machine);
                }
                Call(KeyOperationKind.Put, TimeSpan.Zero);
                break;
            case KeyOperationKind.Put:
                Call(KeyOperationKind.Delete, TimeSpan.Zero);
                break;
            case KeyOperationKind.Delete when world.WatchIsolation is { IsActive: true } isolation:
                isolation.EndAfterRemoval(_key, () => Call(KeyOperationKind.Look, PauseForRemoval()));
                break;
            case KeyOperationKind.Delete:
                Call(KeyOperationKind.Look, PauseForRemoval());
                break;
            default:
                world.WatchIsolation?.End();
                Call(KeyOperationKind.Get, PauseForRemoval());
                break;
        }
    }

    private TimeSpan PauseForRemoval() =>
        chance.Between(TimeSpan.Zero, (world.Options.Registers.RemoveAfter * 3) + RetryAfter);

    private RegisterMachine MachineFor(KeyOperationKind kind)
    {
        if (kind == KeyOperationKind.Look)
        {
            return _watch!.Process.Machine;
        }
        return chance.Pick(world.WatchIsolation is { IsActive: true } isolation ? isolation.Others : world.Machines);
    }

    private void Call(KeyOperationKind kind, TimeSpan after) => world.Scheduler.After(after, () =>
    {
        if (kind == KeyOperationKind.Get || world.ClientsRest)
        {
            _watch?.Watch!.Release();
        }
        if (world.ClientsRest)
        {
            return;
        }
        var machine = MachineFor(kind);
        if (machine is not { Process: { IsRunning: true } process, IsUnresponsive: false }
            || (kind == KeyOperationKind.Look && process != _watch!.Process))
        {
            world.WatchIsolation?.End();
            Start();
            return;
        }
        Submit(Pending = new KeyOperation
        {
            Number = world.History.NextNumber,
            Client = Number,
            Kind = kind,
            Key = _key,
            Watched = kind == KeyOperationKind.Look ? _watch : null,
            Process = process,
            CalledAt = world.Scheduler.Now,
            Called = world.History.NextPlace(),
        });
    });

    private void Submit(KeyOperation operation)
    {
        world.History.Call(operation);
        if (operation.Kind == KeyOperationKind.Get)
        {
            (_watch, operation.Watch) = (operation, new WatchCall(operation, this));
        }
        operation.Process.Node.Submit(operation.Watch ?? (RegisterRequest)new ChangeCall(operation, this));
    }
}
