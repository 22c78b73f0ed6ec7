using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Embedding.Tests;

/// <summary>The first version of an application. It knows no index.</summary>
internal sealed class OldTheatre() : ContractState(TheatreJson.Default)
{
    public Table<OldTicket> Tickets => Table<OldTicket>("tickets");

    public Table<OldTicket> Archive => Table<OldTicket>("archive");
}

/// <summary>The second version has further properties, and indexes.</summary>
internal sealed class Theatre() : ContractState(TheatreJson.Default)
{
    public Table<Ticket> Tickets => Table<Ticket>("tickets");

    public Table<Ticket> Archive => Table<Ticket>("archive");

    public TableIndex<Ticket> BySeat => Tickets.UniqueIndex(nameof(Ticket.Show), nameof(Ticket.Seat));

    public TableIndex<Ticket> ByHolder => Tickets.Index(nameof(Ticket.Holder));

    public TableIndex<Ticket> ByPrice => Tickets.Index(nameof(Ticket.Price));

    public TableIndex<Ticket> Ends => Tickets.ExpiryIndex(nameof(Ticket.Until));
}

/// <summary>Another successor of the first version renames a property.</summary>
internal sealed class RenamedTheatre() : ContractState(TheatreJson.Default)
{
    public Table<RenamedTicket> Tickets => Table<RenamedTicket>("tickets", RowUpgrade.Rename("Holder", "Guest"));

    public TableIndex<RenamedTicket> ByGuest => Tickets.Index(nameof(RenamedTicket.Guest));
}

/// <summary>The same rename without its upgrade.</summary>
internal sealed class CarelessTheatre() : ContractState(TheatreJson.Default)
{
    public Table<RenamedTicket> Tickets => Table<RenamedTicket>("tickets");
}

/// <summary>A version whose upgrade changes an indexed value.</summary>
internal sealed class LoudTheatre() : ContractState(TheatreJson.Default)
{
    public Table<OldTicket> Tickets => Table<OldTicket>("tickets", RowUpgrade.TwoWay(
        row => Change(row, static name => name.ToUpperInvariant()),
        row => Change(row, static name => name.ToLowerInvariant())));

    public TableIndex<OldTicket> ByHolder => Tickets.Index(nameof(OldTicket.Holder));

    private static JsonNode Change(JsonNode row, Func<string, string> change)
    {
        row["Holder"] = change((string)row["Holder"]!);
        return row;
    }
}

internal sealed record OldTicket(string Holder, string Show = "", int? Seat = null, List<OldExtra>? Extras = null)
    : OpenRecord;

internal sealed record OldExtra(string Name, int Count) : OpenRecord;

internal sealed record Ticket(
    string Holder, string Show = "", int? Seat = null, List<Extra>? Extras = null, decimal Price = 10,
    DateTimeOffset? Until = null) : OpenRecord;

internal sealed record Extra(string Name, int Count, string? Note) : OpenRecord;

internal sealed record RenamedTicket(
    string Guest = "", string Show = "", int? Seat = null, List<OldExtra>? Extras = null) : OpenRecord;

/// <summary>A command of any state that a test writes as a function.</summary>
[JsonConverter(typeof(ActConverter))]
internal sealed record Act(Func<ContractState, object?> Function) : ICommand<ContractState, object?>
{
    public static ICommand<T, object?> On<T>(Func<T, object?> function)
        where T : ContractState => new Act(state => function((T)state));

    public object? Apply(ContractState state) => Function(state);
}

internal sealed class ActConverter : JsonConverter<Act>
{
    private static readonly ConcurrentDictionary<Act, int> s_numbers = [];
    private static readonly ConcurrentDictionary<int, Act> s_acts = [];
    private static int s_last;

    public override Act Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        s_acts[reader.GetInt32()];

    public override void Write(Utf8JsonWriter writer, Act value, JsonSerializerOptions options)
    {
        var number = s_numbers.GetOrAdd(value, static _ => Interlocked.Increment(ref s_last));
        s_acts[number] = value;
        writer.WriteNumberValue(number);
    }
}

internal static class Acts
{
    /// <summary>Starts a version on one of the members 1 and 2 of a replica. It builds no index.</summary>
    public static void Admit(ContractState replica, ContractState version, string member)
    {
        var registration = new Registration(new(member, ["1", "2"], ["1", "2"], static _ => false), long.MaxValue);
        var builder = new TransactionBuilder(version, replica.Rows, 1, 0);
        builder.TryAdd(registration.Step, out var attempt);
        Assert.Null(attempt.Error);
        Assert.Null(registration.Refusal);
        var outcome = ((IStateMachine)replica).Apply(default, builder.Transaction.ToBytes(), wantOutcome: true)!;
        Assert.True(TransactionOutcome.IsCommitted(outcome));
    }

    public static object? Run<T>(this TestState<T> state, Func<T, object?> function)
        where T : ContractState, new() => state.Execute(Act.On(function));

    public static Task<object?> RunAsync<T>(this Replicated<T> state, Func<T, object?> function)
        where T : ContractState => state.ExecuteAsync(Act.On(function));
}

internal sealed record Sell(string Key, string Holder) : ICommand<OldTheatre, List<OldTicket>>
{
    public List<OldTicket> Apply(OldTheatre state) => [state.Tickets[Key] = new(Holder, $"{state.Tickets.Count}")];
}

internal sealed record Give(string Key, string Holder) : ICommand<OldTheatre, List<OldTicket>>
{
    public List<OldTicket> Apply(OldTheatre state) => [];
}

/// <summary>What <see cref="Sell"/> has become: class, property and answer have new names.</summary>
internal sealed record SellTicket(string Key, string Guest, bool IsGift = false)
    : ICommand<RenamedTheatre, List<RenamedTicket>>
{
    public List<RenamedTicket> Apply(RenamedTheatre state) =>
        [state.Tickets[Key] = new(Guest, $"{state.Tickets.Count}")];
}

[JsonSerializable(typeof(Act))]
[JsonSerializable(typeof(Ticket))]
[JsonSerializable(typeof(Sell))]
[JsonSerializable(typeof(Give))]
[JsonSerializable(typeof(SellTicket))]
[JsonSerializable(typeof(List<OldTicket>))]
[JsonSerializable(typeof(List<RenamedTicket>))]
internal sealed partial class TheatreJson : JsonSerializerContext;
