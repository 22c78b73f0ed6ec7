using System.Text.Json.Serialization;
using Synod.Api.Zeo.Databases;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Node.Stores.Groups;
using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Paxos;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Simulator.PartialFaults;

/// <summary>Writes to the further group, and finds the writes in its state.</summary>
internal abstract class GroupClient
{
    /// <inheritdoc cref="NodeWorldOptions.OwnGroup"/>
    public virtual Func<SimulatedProcess, GroupOptions>? Code => null;

    public static GroupClient Of(GroupCode code) => code switch
    {
        GroupCode.Zodb => new Zodb(),
        GroupCode.TypedState => new Typed(),
        _ => new Counter(),
    };

    /// <returns>Whether the write was acknowledged.</returns>
    public abstract Task<bool> WriteAsync(StoreAt group, Written write);

    public abstract bool Has(IStateMachine state, Written write);

    /// <summary>The number of a write is the count that it has reached.</summary>
    private sealed class Counter : GroupClient
    {
        private ulong _count;

        public override async Task<bool> WriteAsync(StoreAt group, Written write)
        {
            if (await PlainWrites.CommandAsync(group, [.. new Swap(0, _count, _count + 1).ToBytes(), .. write.Value])
                is not Answer answer)
            {
                return false;
            }
            write.Number = answer.Value;
            _count = Math.Max(_count, answer.Value);
            return true;
        }

        public override bool Has(IStateMachine state, Written write) => ((SwapMap)state).Values[0] >= write.Number;
    }

    /// <summary>Each write is a vote and a commit, and its number is that of its new object.</summary>
    private sealed class Zodb : GroupClient
    {
        private ulong _objects;

        public override Func<SimulatedProcess, GroupOptions> Code => static process =>
            new ZeoDatabase("faults", process.Time).GroupOf(NodeWorld.Group.Number, isInMemory: true) with
            {
                Name = NodeWorld.Group.Text,
            };

        public override async Task<bool> WriteAsync(StoreAt group, Written write)
        {
            write.Number = ++_objects;
            var key = new TransactionKey(Owner: 1, write.Number);
            var operations = new OperationWriter();
            operations.Store(write.Number, seen: 0, write.Value);
            var piece = operations.TakePieces(int.MaxValue).Single();
            return await IsDoneAsync(ObjectCommands.Vote(key, piece: 0, piece.Span, TransactionInfo.None))
                && await IsDoneAsync(ObjectCommands.Commit(key, now: write.Number));

            async Task<bool> IsDoneAsync(byte[] command) =>
                await PlainWrites.CommandAsync(group, command) is CommandDone { IsDone: true };
        }

        public override bool Has(IStateMachine state, Written write) =>
            ((ObjectDatabase)state).Tables.NewestOf(write.Number, out var hasData) != 0 && hasData;
    }

    /// <summary>Each write is a transaction that adds one row. The first one registers the table before.</summary>
    private sealed class Typed : GroupClient
    {
        private static readonly UpkeepMembers Members = new("self", ["self"], ["self"], static _ => false);

        public override Func<SimulatedProcess, GroupOptions> Code => static _ =>
            new() { Number = NodeWorld.Group.Number, Name = NodeWorld.Group.Text, Create = static _ => new Notes() };

        public override async Task<bool> WriteAsync(StoreAt group, Written write)
        {
            if (group.Log is not { Status.Serving: true, State.Machine: Notes replica })
            {
                return false;
            }
            var registration = Upkeep.Register(Members, long.MaxValue);
            return (!registration.IsDue(replica, replica.Rows) || await CommitAsync(registration))
                && await CommitAsync(new AddNote(write.Key, TextOf(write)));

            async Task<bool> CommitAsync(IWork work)
            {
                var builder = new TransactionBuilder(replica, replica.Rows, writer: 1, conflicts: 0);
                Check.That(builder.TryAdd(work, out var attempt));
                return attempt.Error is null
                    && await PlainWrites.CommandAsync(group, builder.Transaction.ToBytes()) is { } outcome
                    && TransactionOutcome.IsCommitted(outcome);
            }
        }

        public override bool Has(IStateMachine state, Written write)
        {
            var notes = (Notes)state;
            var lookup = new TransactionBuilder(notes, notes.Rows, writer: 1, conflicts: 0);
            var query = new FindNote(write.Key);
            Check.That(lookup.TryAdd(query, out _));
            return query.Found == TextOf(write);
        }

        /// <summary>The text is as long as the value, and has its random end.</summary>
        private static string TextOf(Written write) =>
            Convert.ToHexString(write.Value.AsSpan(write.Value.Length / 2));
    }

    private sealed class AddNote(string key, string text) : IWork
    {
        public string Name => nameof(AddNote);

        public object? Run(ContractState machine, UnitOfWork work)
        {
            ((Notes)machine.With(work)).Texts[key] = text;
            work.Close();
            return null;
        }
    }

    private sealed class FindNote(string key) : IWork
    {
        public string Name => nameof(FindNote);

        public string? Found { get; private set; }

        public object? Run(ContractState machine, UnitOfWork work)
        {
            Found = ((Notes)machine.With(work)).Texts.GetValueOrDefault(key);
            work.Close();
            return null;
        }
    }
}

internal sealed class Notes() : ContractState(NotesJson.Default)
{
    public Table<string> Texts => Table<string>("texts");
}

[JsonSerializable(typeof(string))]
internal sealed partial class NotesJson : JsonSerializerContext;
