using System.Text;
using System.Text.Json.Nodes;
using Synod.Contracts;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Versions;

/// <summary>One replica for several versions of an application, which can also have rows of earlier releases.</summary>
internal sealed class SharedRows
{
    private readonly UntypedState _replica = new();

    /// <summary>The shape as the release 0.3.0 has it.</summary>
    public static TableShape ReleasedShapeOf<T>()
        where T : TypedStateMachine, new()
    {
        var shape = new T().Schema.Tables.Single();
        return shape with { Values = TypeShapes.OutlineOf(shape.Values) };
    }

    public JsonNode JsonOf(string key) => JsonNode.Parse(_replica.Rows.Find(new("bills", key))!.Json)!;

    public T View<T>()
        where T : TypedStateMachine, new() => (T)new T().ViewOf(_replica.Rows);

    /// <summary>Stores a row without a shape, as the release 0.2.0 does.</summary>
    public void Put(string key, string json) => Put(new RowKey("bills", key), new(Encoding.UTF8.GetBytes(json), 0));

    public void PutReleasedShapeOf<T>()
        where T : TypedStateMachine, new()
    {
        var machine = new T();
        var format = machine.Schema.Formats.Single();
        var key = TableShape.KeyOf(format, machine.Json.Shapes.OutlineChecksumOf(format.Type));
        Put(key, ShapeJson.RowOf(ReleasedShapeOf<T>()));
    }

    /// <returns>Why a version with the contract is refused, or null.</returns>
    public string? Start<T>()
        where T : TypedStateMachine, new()
    {
        var machine = new T();
        var registration = new Registration(new("1", ["1"], ["1"], static _ => false), long.MaxValue);
        Apply(Prepare(machine, registration.Step));
        Array.ForEach(machine.Schema.Indexes, index => Apply(Prepare(machine, Upkeep.Build(index))));
        return registration.Refusal;
    }

    public void Run<T>(Func<T, object?> command)
        where T : TypedStateMachine, new() => Apply(Prepare(command));

    public Transaction Prepare<T>(Func<T, object?> command)
        where T : TypedStateMachine, new()
    {
        var machine = new T();
        return Prepare(machine, new StoredCommand<T>(machine.Json, Act.On(command), null));
    }

    public void Apply(Transaction transaction) =>
        ((IStateMachine)_replica).Apply(default, transaction.ToBytes(), wantOutcome: false);

    private void Put(RowKey key, Row row) => Apply(new(1, 0) { Writes = { (key, row) } });

    private Transaction Prepare(TypedStateMachine machine, IWork work)
    {
        var builder = new TransactionBuilder(machine, _replica.Rows, 1, 0);
        builder.TryAdd(work, out var attempt);
        return attempt.Error is { } error ? throw error : builder.Transaction;
    }
}
