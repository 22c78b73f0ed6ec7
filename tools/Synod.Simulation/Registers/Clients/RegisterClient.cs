using Synod.Registers.Copies;
using Synod.Registers.Requests;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers.Clients;

/// <summary>A client with one request at a time. It changes the node from time to time, and after failures.</summary>
internal sealed class RegisterClient(RegisterWorld world, int number, Chance chance) : IKeyCaller
{
    private const int HotKeys = 4;

    private readonly SortedDictionary<string, ulong> _lastSeen = new(StringComparer.Ordinal);
    private int _machine = number % world.Options.Nodes;

    /// <summary>The request without an answer, or null.</summary>
    public KeyOperation? Pending { get; private set; }

    public void Start() => world.Scheduler.After(chance.Between(TimeSpan.Zero, world.Options.ThinkMost), Act);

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
        if (operation != Pending || operation.Endings > 1)
        {
            return; // The client has given up.
        }
        if (failure is null)
        {
            take();
        }
        End(operation, failure is null ? Ending.Done
            : failure == RegisterFailure.Unknown && !world.Options.Apis.GuessesNotDone ? Ending.Unknown
            : Ending.NotDone);
    }

    private void Act()
    {
        if (Pending is not null || world.ClientsRest)
        {
            return;
        }
        if (chance.OneIn(10))
        {
            ChangeNode();
        }
        if (world.Machines[_machine] is not { Process: { IsRunning: true } process, IsUnresponsive: false })
        {
            ChangeNode();
            world.Scheduler.After(chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50)), Act);
            return;
        }
        var operation = Draw(process);
        Pending = operation;
        world.History.Call(operation);
        world.Scheduler.Note(TraceKind.Invoked, (ulong)number, operation.Number);
        Submit(operation);
        if (world.Options.Apis.RetriesUnasked && !operation.IsRead && chance.OneIn(4))
        {
            process.Node.Submit(new ChangeCall(operation, new Deaf()));
        }
    }

    private void Submit(KeyOperation operation) => operation.Process.Node.Submit(operation.Kind switch
    {
        KeyOperationKind.Get => new ReadCall(operation, this),
        KeyOperationKind.Scan => new ScanCall(operation, this)
        {
            Shortcut = operation.Called % 2 == 0 ? new CopyWalk() : null,
        },
        _ => new ChangeCall(operation, this),
    });

    private KeyOperation Draw(RegisterProcess process)
    {
        var kind = chance.Below(40) switch
        {
            < 9 => KeyOperationKind.Get,
            < 11 => KeyOperationKind.Look,
            < 18 => KeyOperationKind.Put,
            < 26 => KeyOperationKind.Swap,
            < 32 => KeyOperationKind.Delete,
            < 39 => KeyOperationKind.Append,
            _ => KeyOperationKind.Scan,
        };
        var isOfList = kind == KeyOperationKind.Append || (kind == KeyOperationKind.Get && chance.OneIn(5));
        var key = isOfList ? KeyNames.ListAt(chance.Below(world.Options.Lists)) : KeyNames.ValueAt(DrawValue());
        var writesValue = kind is KeyOperationKind.Put or KeyOperationKind.Swap;
        var keeps = kind == KeyOperationKind.Swap && chance.OneIn(2);
        var timeToLive = writesValue && !keeps && chance.OneIn(2)
            ? TimeSpan.FromMilliseconds(chance.Between(5, (int)world.Options.TimeToLiveMost.TotalMilliseconds))
            : TimeSpan.Zero;
        return new KeyOperation
        {
            Number = world.History.NextNumber,
            Client = number,
            Kind = kind,
            Key = key,
            Expected = kind == KeyOperationKind.Swap ? _lastSeen.GetValueOrDefault(key) : 0,
            KeepsTimeToLive = keeps,
            TimeToLive = timeToLive,
            VariesTimeToLive = kind == KeyOperationKind.Put && timeToLive > TimeSpan.Zero,
            ReadsTimeToLive = world.History.NextNumber % 2 == 0,
            FillBytes = writesValue && chance.OneIn(8) ? chance.Below(700) : 0,
            Process = process,
            CalledAt = world.Scheduler.Now,
            Called = world.History.NextPlace(),
        };
    }

    private int DrawValue()
    {
        var values = world.Options.Values;
        if (!world.Options.HasColdKeys)
        {
            return chance.Below(values);
        }
        var firstHot = (int)(values * (world.Scheduler.Now.Nanoseconds / world.Options.Chaos.TotalNanoseconds));
        return chance.Between(chance.OneIn(4) ? 0 : firstHot, firstHot + HotKeys - 1) % values;
    }

    private void ChangeNode() => _machine = chance.Below(world.Machines.Count);

    private void End(KeyOperation operation, Ending ending)
    {
        world.History.Answer(operation, ending);
        world.Scheduler.Note(TraceKind.Ended, (ulong)number, operation.Number ^ ((ulong)ending << 60));
        if (world.Scheduler.IsRead)
        {
            world.Scheduler.Say($"client {operation}");
        }
        Pending = null;
        if (ending == Ending.Done)
        {
            _lastSeen[operation.Key] = operation.Kind == KeyOperationKind.Delete ? 0
                : operation.Changed ? operation.Number : operation.Found;
        }
        else
        {
            ChangeNode();
        }
        world.Scheduler.After(
            chance.OneIn(50)
                ? chance.Between(world.Options.ThinkMost, world.Options.ThinkMost * 20)
                : chance.Between(TimeSpan.Zero, world.Options.ThinkMost),
            Act);
    }

    private sealed class Deaf : IKeyCaller
    {
        public void Answered(KeyOperation operation, RegisterFailure? failure, Action take)
        {
        }
    }
}
