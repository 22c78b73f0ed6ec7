using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Embedding.Tests;

/// <summary>Commands, answers and expiry while a deployment changes the formats, without a node.</summary>
public sealed partial class TypedDeploymentTests
{
    private readonly LoudTheatre _machine = new();

    public TypedDeploymentTests()
    {
        Acts.Admit(_machine, new OldTheatre(), "2");
        Acts.Admit(_machine, _machine, "1");
        Assert.True(Commit(Prepare(Upkeep.Build(_machine.Schema.Indexes[0]))));
    }

    [Fact]
    public void A_search_in_an_index_misses_no_row_that_is_written_in_the_old_format_meanwhile() =>
        Assert.Equal([true, false], new[] { AddOnly("a"), AddOnly("b") }.Select(Commit));

    [Fact]
    public void No_row_of_the_old_format_arrives_after_all_members_have_the_new_one()
    {
        var late = Prepare(s => s.Tickets["a"] = new("ANN"));
        Acts.Admit(_machine, _machine, "2");

        Assert.Equal([false, true], new[] { late, AddOnly("b") }.Select(Commit));
    }

    [Fact]
    public void The_old_format_is_written_until_the_last_member_has_registered()
    {
        Assert.Equal(0u, _machine.Schema.Formats[0].WrittenVersionIn(_machine.Rows));

        Acts.Admit(_machine, _machine, "2");
        Assert.Equal(1u, _machine.Schema.Formats[0].WrittenVersionIn(_machine.Rows));
    }

    [Fact]
    public void A_further_table_of_a_type_does_not_upgrade_its_kept_answers_again()
    {
        var first = new TestState<Marked>();
        first.Execute(new Issue(), "id");

        Assert.Equal("ann", first.StartBeside<Archived>().Execute(new Issue(), "id").Holder);
    }

    [Fact]
    public void A_time_with_a_converter_of_the_context_cannot_be_indexed() => Assert.Contains(
        "Timed.Until cannot be indexed", Assert.Throws<StateFormatException>(() => new TestState<Converted>()).Message);

    [Fact]
    public void Rows_with_long_keys_expire()
    {
        var (theatre, time) = (new TestState<Theatre>(), DateTimeOffset.UnixEpoch);
        foreach (var keys in Enumerable.Range(0, 256).Select(static i => $"{i}".PadRight(5000)).Chunk(128))
        {
            theatre.Run(s => keys.Count(key => s.Tickets.TryAdd(key, new("", Until: time))));
        }

        theatre.Expire(time.AddTicks(1));

        Assert.Empty(theatre.State.Tickets);
    }

    private Transaction AddOnly(string key) =>
        Prepare(s => s.ByHolder.Find("ANN").Count == 0 && s.Tickets.TryAdd(key, new("ANN")));

    private Transaction Prepare(Func<LoudTheatre, object?> command) =>
        Prepare(new StoredCommand<LoudTheatre>(_machine.Json, Act.On(command), null));

    private Transaction Prepare(IWork work)
    {
        var builder = new TransactionBuilder(_machine, _machine.Rows, 1, 0);
        Assert.True(builder.TryAdd(work, out var attempt));
        Assert.Null(attempt.Error);
        return builder.Transaction;
    }

    private bool Commit(Transaction next) =>
        TransactionOutcome.IsCommitted(((IStateMachine)_machine).Apply(new Slot(1), next.ToBytes(), true)!);

    internal class Marked() : ContractState(MarkedJson.Default)
    {
        public Table<OldTicket> Tickets => Table<OldTicket>("tickets", Mark);

        protected static JsonNode Mark(JsonNode row)
        {
            row["Holder"] = $"{row["Holder"]}!";
            return row;
        }
    }

    internal sealed class Archived : Marked
    {
        public Table<OldTicket> Archive => Table<OldTicket>("archive", Mark);
    }

    internal sealed record Issue : ICommand<Marked, OldTicket>
    {
        public OldTicket Apply(Marked state) => state.Tickets["a"] = new("ann");
    }

    internal sealed class Converted() : ContractState(MarkedJson.Default)
    {
        public TableIndex<Timed> Ends => Table<Timed>("rows").ExpiryIndex(nameof(Timed.Until));
    }

    internal sealed record Timed(DateTimeOffset? Until);

    internal sealed class UnixSeconds : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateTimeOffset.FromUnixTimeSeconds(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeSeconds());
    }

    [JsonSourceGenerationOptions(Converters = [typeof(UnixSeconds)])]
    [JsonSerializable(typeof(Issue))]
    [JsonSerializable(typeof(OldTicket))]
    [JsonSerializable(typeof(Timed))]
    internal sealed partial class MarkedJson : JsonSerializerContext;
}
