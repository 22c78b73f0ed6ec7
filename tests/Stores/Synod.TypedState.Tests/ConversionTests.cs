using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;
using Synod.TypedState.Tests.Histories;
using Synod.TypedState.Versions;
using static Synod.TypedState.Tests.Ledgers;

namespace Synod.TypedState.Tests;

public sealed partial class ConversionTests
{
    private static readonly Func<JsonNode, JsonNode> Truncating =
        RowUpgrade.Convert("Cents", static old => (int)old! / 100, static now => (int)now! * 100);

    private readonly ContractState _first = Version<Ledger<Entry<int>>>();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_conversion_that_loses_data_must_say_so(int members)
    {
        var replica = new Replica(members);
        replica.Deploy(_first, [.. Enumerable.Range(0, members)]);
        replica.Store(_first, new Entry<int>(199));

        var refusal = replica.Start(0, Version<Ledger<Entry<int>>>(Truncating));
        var second = replica.Deploy(Version<Ledger<Entry<int>>>(RowUpgrade.Lossy(Truncating)), 0);

        Assert.Matches("Cents is 199, and comes back as 100", refusal);
        Assert.Equal(new Entry<int>(1), replica.Load(second));
    }

    [Fact]
    public void An_edited_conversion_changes_no_row_after_its_deployment()
    {
        var replica = new Replica(members: 1);
        replica.Deploy(_first, 0);
        foreach (var key in Enumerable.Range(0, 600).Select(static number => $"{number}").Append("a"))
        {
            replica.Store(_first, new Entry<int>(200), key);
        }
        replica.StoreConversions(replica.Deploy(Version<Ledger<Entry<int>>>(Truncating), 0));
        var edited = RowUpgrade.Convert("Cents", static old => (int)old! / 10, static now => (int)now! * 10);

        var third = replica.Deploy(Version<Ledger<Entry<int>>>(edited), 0);

        Assert.Equal(new Entry<int>(2), replica.Load(third));
    }

    [Theory]
    [InlineData(1, 200_000, 900_000)]
    [InlineData(5, 120_000, 120_000)]
    [InlineData(50, 5_000, 18_000)]
    public void Converted_rows_are_stored_in_steps_that_fit(int growth, int firstLength, int secondLength)
    {
        var replica = new Replica(members: 1);
        var first = replica.Deploy(Version<Ledger<Tagged>>(), 0);
        replica.Store(first, new Tagged(1) { Tags = [new('x', firstLength)] }, "a");
        replica.Store(first, new Tagged(2) { Tags = [new('x', secondLength)] }, "b");
        var repeating = RowUpgrade.Convert(
            "Tags[]", old => new string('x', $"{old}".Length * growth), now => $"{now}"[..($"{now}".Length / growth)]);

        replica.StoreConversions(replica.Deploy(Version<Ledger<Tagged>>(repeating), 0));

        Assert.Empty(replica.Rows.Of("entries").OlderThan(1));
    }

    /// <summary>The answer has Cents, which a version without the contract has renamed to Sum.</summary>
    [Theory]
    [InlineData("answer-before-rename", 1)]
    [InlineData("answer-during-rename", 2)]
    public void A_rename_before_the_move_does_not_give_a_kept_answer_a_default(string history, int members)
    {
        var replica = Replica.Recorded(history, members);
        var moved = replica.Move(new Desk<Summed>());

        var repeated = replica.Execute(moved, new StoredCommand<ContractState>(moved.Json, new Offer<Summed>(), "id"));

        Assert.Matches("it has Cents and lacks Sum", Assert.IsType<StateFormatException>(repeated.Error).Message);
    }

    /// <summary>An old member has answered Heads with 0, while a new one had the turned enum.</summary>
    [Fact]
    public void An_answer_from_before_the_move_keeps_the_name_of_its_enum()
    {
        var replica = Replica.Recorded("answer-during-renumbering", members: 2);
        var moved = replica.Move(new Desk<Entry<TurnedSide>>());

        var toss = new StoredCommand<ContractState>(moved.Json, new Toss<TurnedSide>(), "id");

        var refusal = Assert.IsType<StateFormatException>(replica.Execute(moved, toss).Error);
        Assert.Matches("an enum in it", refusal.Message);
    }

    [Fact]
    public void A_row_that_would_outgrow_a_transaction_stops_the_deployment()
    {
        var replica = new Replica(members: 1);
        var first = replica.Deploy(Version<Ledger<Tagged>>(), 0);
        replica.Store(first, new Tagged(1) { Tags = [new('x', 600_000)] }, "a");
        var doubling = RowUpgrade.Convert("Tags[]", old => $"{old}{old}", now => $"{now}"[..($"{now}".Length / 2)]);

        Assert.Matches(@"entries\[a\] would have \d+ bytes", replica.Start(0, Version<Ledger<Tagged>>(doubling)));
    }

    [Fact]
    public void A_pending_conversion_is_not_stored()
    {
        var replica = new Replica(members: 2);
        replica.Deploy(_first, 0, 1);
        replica.Store(_first, new Entry<int>(199));

        replica.StoreConversions(replica.Deploy(Version<Ledger<Entry<int>>>(RowUpgrade.Lossy(Truncating)), 0));

        Assert.Equal(new Entry<int>(199), replica.Load(_first));
    }

    [Fact]
    public void A_row_that_arrives_after_the_admission_loses_nothing_either()
    {
        var replica = new Replica(members: 2);
        replica.Deploy(_first, 0, 1);
        var second = replica.Deploy(Version<Ledger<Entry<int>>>(Truncating), 0);
        replica.Store(_first, new Entry<int>(199));

        Assert.Throws<StateFormatException>(() => replica.Load(second));
        Assert.NotNull(replica.Start(1, second));
    }

    [Theory]
    [InlineData(199, 0u)]
    [InlineData(200, 1u)]
    public void The_rows_are_tried_again_when_the_last_old_member_leaves(int cents, uint agreed)
    {
        var replica = new Replica(members: 2);
        replica.Deploy(_first, 0, 1);
        var second = replica.Deploy(Version<Ledger<Entry<int>>>(Truncating), 0);
        replica.Store(_first, new Entry<int>(cents));
        var self = replica.Rows.Of(RowKey.Instances).Keys.First();
        var alone = new Registration(new(self, [self], [self], member => member != self), long.MaxValue);

        replica.Execute(second, alone.Step);

        Assert.Null(alone.Refusal);
        Assert.Equal(agreed == 0, alone.Delay is not null);
        Assert.Equal(agreed, second.Schema.Formats[0].AgreedVersionIn(replica.Rows));
    }

    [Fact]
    public void A_conversion_can_name_the_items_of_a_collection()
    {
        var replica = new Replica(members: 2);
        var first = replica.Deploy(Version<Ledger<Tagged>>(), 0, 1);
        replica.Store(first, new Tagged(1) { Tags = ["a", "b"] });
        var marking = RowUpgrade.Convert("Tags[]", static old => $"#{old}", static now => $"{now}"[1..]);

        var second = replica.Deploy(Version<Ledger<Tagged>>(marking), 0);

        Assert.Equal(["#a", "#b"], ((Tagged)replica.Load(second)!).Tags);
        Assert.Equal("""{"Tags":{"k":"#a"}}""", marking(JsonNode.Parse("""{"Tags":{"k":"a"}}""")!).ToJsonString());
    }

    [Fact]
    public void A_repeated_command_is_recognized_by_the_properties_of_both_versions()
    {
        var first = new TestState<Till<Entry<int>>>();
        first.Execute(new Pay<Entry<int>>("ann", new(250)), "id");
        var second = first.StartBeside<Till<Money>>();
        var third = first.StartBeside<Till<Entry<long>>>();

        Assert.Equal(1, second.Execute(new Pay<Money>("ann", new(2.5m, "EUR")), "id"));
        Assert.Throws<RequestIdReusedException>(() => second.Execute(new Pay<Money>("bob", new(2.5m, "EUR")), "id"));
        var doubt = Assert.Throws<RequestIdReusedException>(
            () => third.Execute(new Pay<Entry<long>>("ann", new(2)), "id"));
        Assert.Matches("may have carried out this one", doubt.Message);
    }

    [Fact]
    public void Other_keys_or_an_absent_object_make_another_command()
    {
        var first = new TestState<Till<Dictionary<string, int>>>();
        first.Execute(new Pay<Dictionary<string, int>>("ann", new() { ["tea"] = 1 }), "keys");
        first.StartBeside<Till<Entry<int>>>().Execute(new Pay<Entry<int>>("ann", null!), "null");
        var second = first.StartBeside<Till<Dictionary<string, long>>>();

        Assert.Throws<RequestIdReusedException>(
            () => second.Execute(new Pay<Dictionary<string, long>>("ann", new() { ["rum"] = 9 }), "keys"));
        Assert.Throws<RequestIdReusedException>(
            () => first.StartBeside<Till<Entry<long>>>().Execute(new Pay<Entry<long>>("ann", new(9)), "null"));
    }

    [Fact]
    public void A_conversion_damages_no_imported_row()
    {
        var state = new TestState<TruncatingTill>();
        state.Import(new(new("entries", "a"), """{"Cents":200}"""u8.ToArray(), 0));

        var refusal = Assert.Throws<StateFormatException>(
            () => state.Import(new(new("entries", "b"), """{"Cents":199}"""u8.ToArray(), 0)));

        Assert.Matches("Cents is 199, and comes back as 100", refusal.Message);
        Assert.Equal(2, state.State.Entries.Values.Single().Cents);
    }

    [Fact]
    public void A_function_for_whole_rows_excuses_only_an_imported_enum_that_it_sets()
    {
        var line = new ExportedRow(new("entries", "a"), """{"Cents":0}"""u8.ToArray(), 0)
        {
            Enums = new() { ["$.Cents"] = new() { ["0"] = "Out", ["1"] = "Booked" } },
        };
        var replica = new Replica(members: 1);
        var unaware = replica.Deploy(Version<Ledger<Entry<Stage1>>>(RowUpgrade.TwoWay(row => row, row => row)), 0);
        var turning = Version<Ledger<Entry<Stage1>>>(RowUpgrade.TwoWay(Turn, Turn));

        Assert.Matches("has Out", replica.Execute(unaware, new ImportWork(line)).Error?.Message);
        Assert.Null(replica.Execute(turning, new ImportWork(line)).Error);
        Assert.Equal(new Entry<Stage1>(Stage1.Out), replica.Load(turning));

        static JsonNode Turn(JsonNode row) => new JsonObject { ["Cents"] = 1 - (int)row["Cents"]! };
    }

    [Fact]
    public void A_conversion_damages_no_repair_of_an_unreadable_row()
    {
        var replica = new Replica(members: 2);
        replica.Deploy(_first, 0, 1);
        var second = replica.Deploy(Version<Ledger<Entry<int>>>(Truncating), 0);
        replica.Store(_first, new Entry<int>(199));

        Assert.Matches("Cents is 299, and comes back as 200", Repair("""{"Cents":299}"""u8.ToArray())?.Message);
        Assert.Null(Repair("""{"Cents":300}"""u8.ToArray()));
        Assert.Equal(new Entry<int>(300), replica.Load(_first));

        Exception? Repair(byte[] json) => replica.Execute(second, new Upkeep.Step(
            "edit", work => GivenRow.Of(new(new("entries", "a"), json, 0), work).Store(isEdit: true))).Error;
    }

    [Fact]
    public void A_conversion_from_before_the_contract_is_tried_so_that_each_export_can_be_imported()
    {
        // The row has 199 cents, and a version without the contract has had the truncating conversion.
        var replica = Replica.Recorded("truncated", members: 1);
        var key = new RowKey("entries", "a");

        Assert.Matches("RowUpgrade.Lossy", replica.Start(0, Version<Ledger<Entry<int>>>(Truncating)));

        var moved = replica.Deploy(Version<Ledger<Entry<int>>>(RowUpgrade.Lossy(Truncating)), 0);
        var fresh = new Replica(members: 1);
        fresh.Deploy(moved, 0);
        fresh.Execute(moved, new ImportWork(new StoredExport(replica.Rows).Of(key, replica.Rows.Find(key)!)));
        Assert.Equal(new Entry<int>(1), fresh.Load(moved));
    }

    [Fact]
    public void A_conversion_damages_no_kept_answer()
    {
        var first = new TestState<Till<int>>();
        first.Execute(new Quote(199), "odd");
        first.Execute(new Quote(200), "round");
        var second = first.StartBeside<TruncatingTill>();
        second.StopOthers();

        Assert.Equal(2, second.Execute(new Quote(200), "round").Cents);
        Assert.Throws<StateFormatException>(() => second.Execute(new Quote(199), "odd"));
    }

    private sealed class TruncatingTill() : ContractState(PayJson.Default)
    {
        public Table<Entry<int>> Entries => Table<Entry<int>>("entries", Truncating);
    }

    private sealed class Desk<T>() : ContractState(PayJson.Default)
        where T : notnull
    {
        public Table<T> Entries => Table<T>("entries");
    }

    private enum TurnedSide
    {
        Tails,
        Heads,
    }

    private sealed record Toss<T> : ICommand<ContractState, Entry<T>>
        where T : struct, Enum
    {
        public Entry<T> Apply(ContractState state) => new(Enum.Parse<T>("Heads"));
    }

    private sealed record Summed(int Sum = 0) : OpenRecord;

    private sealed record Offer<T> : ICommand<ContractState, T>
    {
        public T Apply(ContractState state) => (T)(object)new Entry<int>(199);
    }

    private sealed record Quote(int Cents) : ICommand<ContractState, Entry<int>>
    {
        public Entry<int> Apply(ContractState state) => new(Cents);
    }

    private sealed class Till<T>() : ContractState(PayJson.Default)
    {
        public Cell<int> Count => Cell("count", 0);
    }

    private sealed record Pay<T>(string Customer, T Sum) : ICommand<Till<T>, int>
    {
        public int Apply(Till<T> state) => ++state.Count.Value;
    }

    [JsonSerializable(typeof(Pay<Entry<int>>)), JsonSerializable(typeof(Pay<Entry<long>>))]
    [JsonSerializable(typeof(Pay<Dictionary<string, int>>)), JsonSerializable(typeof(Pay<Dictionary<string, long>>))]
    [JsonSerializable(typeof(Pay<Money>)), JsonSerializable(typeof(Quote))]
    [JsonSerializable(typeof(Offer<Summed>))]
    [JsonSerializable(typeof(Summed))]
    [JsonSerializable(typeof(Toss<TurnedSide>))]
    [JsonSerializable(typeof(Entry<TurnedSide>))]
    private sealed partial class PayJson : JsonSerializerContext;
}
