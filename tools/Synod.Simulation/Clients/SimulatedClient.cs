using Synod.Engine.Requests;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Clients;

/// <summary>
/// A client that asks one thing after another, of whichever node it likes at the moment, and writes down what it asked
/// and what it was told.
/// </summary>
internal sealed class SimulatedClient(World world, int number, Chance chance)
{
    private int _machine = number < world.Options.Readers
        ? number % world.Options.Nodes
        : chance.Below(world.Options.Nodes);

    private Operation? _pending;
    private Instant _calledAt;
    private ulong _lastSeen;
    private int _lastKey;

    /// <summary>What it waits for.</summary>
    public Operation? Pending => _pending;

    private bool IsReader => number < world.Options.Readers;

    /// <summary>When it asked.</summary>
    public Instant CalledAt => _calledAt;

    /// <summary>Operations that were done.</summary>
    public int Done { get; private set; }

    public void Start() => world.Scheduler.After(chance.Between(TimeSpan.Zero, world.Options.ThinkMost), Act);

    /// <summary>The node of a pending operation died, or has not answered for too long.</summary>
    public void NodeDied(Life life)
    {
        if (_pending is { } pending && pending.Life == life)
        {
            End(pending, Ending.Unknown);
        }
    }

    private void Act()
    {
        if (_pending is not null || world.ClientsRest)
        {
            return;
        }
        if (chance.OneIn(8))
        {
            ChangeNode();
        }
        var life = world.Machines[_machine].Life;
        if (life is not { IsRunning: true } || life.Machine.IsUnresponsive)
        {
            ChangeNode();
            world.Scheduler.After(chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50)), Act);
            return;
        }
        var operation = Draw(life);
        _pending = operation;
        _calledAt = world.Scheduler.Now;
        world.History.Call(operation);
        world.Scheduler.Note(TraceKind.Invoked, (ulong)number, operation.Number);
        Submit(operation);
    }

    /// <summary>
    /// Chooses any node. A reader keeps its node, so that a node without a quorum has a reader, too.
    /// </summary>
    private void ChangeNode()
    {
        if (!IsReader)
        {
            _machine = chance.Below(world.Options.Nodes);
        }
    }

    private Operation Draw(Life life)
    {
        var key = chance.Below(world.Options.Keys);
        var kind = chance.Below(20) switch
        {
            < 7 => OperationKind.Put,
            < 12 => OperationKind.Get,
            < 14 => OperationKind.GetSerializable,
            < 15 => OperationKind.Delete,
            < 18 => OperationKind.Swap,
            _ => OperationKind.PutTwo,
        };
        if (IsReader && kind != OperationKind.GetSerializable)
        {
            kind = OperationKind.Get;
        }
        return new Operation
        {
            Number = world.History.NextNumber,
            Client = number,
            Kind = kind,
            Key = kind == OperationKind.Swap ? _lastKey : key,
            SecondKey = kind == OperationKind.PutTwo ? (key + 1) % world.Options.Keys : -1,
            Expected = kind == OperationKind.Swap ? _lastSeen : 0,
            ExpectedBytes = _lastSeen > 0 ? world.History.Operations[(int)_lastSeen - 1].ValueBytes : 0,
            Life = life,
            ValueBytes = chance.Between(8, world.Options.ValueBytesMost),
        };
    }

    private void Submit(Operation operation)
    {
        var node = operation.Life.Node!;
        if (operation.IsRead)
        {
            var linearizable = operation.Kind == OperationKind.Get && !world.Options.Apis.ReadsLocally;
            node.Submit(new ClientRead(operation, linearizable, EndRead));
            return;
        }
        node.Submit(new ClientWrite(operation, EndWrite));
        if (world.Options.Apis.RetriesUnasked && chance.OneIn(4))
        {
            var again = operation;
            world.Scheduler.After(chance.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(200)), () =>
            {
                if (again.Life.IsRunning)
                {
                    again.Life.Node!.Submit(new ClientWrite(again, static (_, _, _) => { }));
                }
            });
        }
    }

    private void EndRead(Operation operation, Failure? failure)
    {
        operation.Endings++;
        if (operation.Endings == 1 && operation == _pending)
        {
            End(operation, failure is null ? Ending.Done : Ending.NotDone);
        }
    }

    private void EndWrite(Operation operation, StoreOutcome? outcome, Failure failure)
    {
        operation.Endings++;
        if (operation.Endings > 1 || operation != _pending)
        {
            return; // The judge of endings counts them, and an answer after the client gave up changes nothing.
        }
        if (outcome is null)
        {
            var unknown = Operation.MayHaveRun(failure);
            var ending = unknown ? Ending.Unknown : Ending.NotDone;
            if (unknown && world.Options.Apis.GuessesNotDone)
            {
                ending = Ending.NotDone;
            }
            if (unknown && world.Options.Apis.GuessesDone && operation.Kind == OperationKind.Put)
            {
                ending = Ending.Done;
                operation.Changed = true;
            }
            End(operation, ending);
            return;
        }
        TakeOutcome(operation, outcome);
        End(operation, Ending.Done);
    }

    private static void TakeOutcome(Operation operation, StoreOutcome outcome)
    {
        operation.Revision = outcome.Revision;
        switch (outcome)
        {
            case PutOutcome put:
                operation.Changed = true;
                Found(operation, put.Previous);
                break;
            case DeleteOutcome delete:
                operation.Changed = delete.Deleted > 0;
                Found(operation, delete.Previous.Count > 0 ? delete.Previous[0] : null);
                break;
            case TxnOutcome txn when operation.Kind == OperationKind.PutTwo || txn.Succeeded:
                operation.Changed = true;
                operation.Found = operation.Expected;
                break;
            case TxnOutcome txn:
                var read = (RangeOutcome)txn.Responses[0];
                Found(operation, read.KeyValues.Count > 0 ? read.KeyValues[0] : null);
                break;
            default:
                Check.Fail($"outcome {outcome.GetType().Name} of {operation}");
                break;
        }
    }

    private static void Found(Operation operation, StoredKeyValue? what)
    {
        if (what is not null)
        {
            operation.Found = ClientWrite.ValueOf(what.Value.Span);
            operation.FoundRevision = what.ModRevision;
        }
    }

    private void End(Operation operation, Ending ending)
    {
        world.History.Answer(operation, ending);
        world.Scheduler.Note(TraceKind.Ended, (ulong)number, operation.Number ^ ((ulong)ending << 60));
        if (world.Scheduler.IsRead)
        {
            world.Scheduler.Say($"client {operation}");
        }
        if (ending == Ending.Done)
        {
            Done++;
            _lastKey = operation.Key;
            _lastSeen = operation.Changed && operation.Kind != OperationKind.Delete
                ? operation.Number : operation.Found;
            world.Judges.Answered(operation);
        }
        _pending = null;
        if (ending != Ending.Done)
        {
            ChangeNode();
        }
        world.Scheduler.After(
            chance.OneIn(50)
                ? chance.Between(world.Options.ThinkMost, world.Options.ThinkMost * 20)
                : chance.Between(TimeSpan.Zero, world.Options.ThinkMost),
            Act);
    }

}
