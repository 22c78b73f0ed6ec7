using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Tests.Histories;

namespace Synod.TypedState.Tests;

public sealed partial class AnswerEnumTests
{
    private static readonly Func<JsonNode, JsonNode> Shift =
        RowUpgrade.Convert("Verdict", static old => (int)old! + 1, static now => (int)now! - 1);

    private static readonly Func<JsonNode, JsonNode> Renaming = RowUpgrade.Rename("Verdict", "Result");

    private Replica _replica = new(members: 1);

    private enum Verdict { Declined, Paid }

    private enum Shifted { Pending, Declined, Paid }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_answer_from_before_the_move_is_right_or_refused(bool isOfFormat7)
    {
        // The answer has the verdict Paid, and a calculated property.
        _replica = Replica.Recorded("answer-with-enum", members: 1);
        if (isOfFormat7)
        {
            RemoveNames();
        }

        Assert.Equal(new(Verdict.Paid), Run<Moved, Receipt<Verdict>>());
        AssertRefused<Moved, Receipt<Shifted>>();
    }

    [Fact]
    public void A_declaration_does_not_replace_the_conversion()
    {
        Run<Moved, Receipt<Verdict>>(new(Verdict.Paid));

        AssertRefused<Declaring, Receipt<Shifted>>();
        Assert.Equal(new(Shifted.Paid), Run<Converting, Receipt<Shifted>>());
    }

    [Fact]
    public void A_table_with_the_same_enum_does_not_guard_the_answer()
    {
        Run<Moved, Verdict>(Verdict.Paid);

        AssertRefused<WithTable, Shifted>();
    }

    [Fact]
    public void A_table_does_not_guard_an_answer_from_before_its_declaration()
    {
        Run<Moved, Receipt<Verdict>>(new(Verdict.Paid));

        AssertRefused<WithPlainTable, Receipt<Shifted>>();
    }

    [Fact]
    public void A_declared_rename_keeps_the_enum()
    {
        Run<Moved, Receipt<Verdict>>(new(Verdict.Paid));

        Assert.Equal(new(Verdict.Paid), Run<Renamed<Verdict>, Outcome<Verdict>>());
    }

    [Fact]
    public void A_rename_does_not_hide_a_renumbered_enum()
    {
        Run<Moved, Receipt<Verdict>>(new(Verdict.Paid));

        AssertRefused<Renamed<Shifted>, Outcome<Shifted>>();
    }

    [Fact]
    public void A_changed_command_does_not_hide_the_enum()
    {
        var state = new TestState<Moved>();
        state.Execute(new Ask(), "id");

        Assert.Throws<StateFormatException>(() => state.StartBeside<NextTill>().Execute(new NextAsk(), "id"));
    }

    private void AssertRefused<TState, T>()
        where TState : ContractState, new() =>
        Assert.Matches("an enum in it", Assert.Throws<StateFormatException>(() => Run<TState, T>()).Message);

    private T Run<TState, T>(T? answer = default)
        where TState : ContractState, new()
    {
        var version = _replica.Deploy(new TState(), 0);
        Pay<T>.Answer = answer;
        var attempt = _replica.Execute(version, new StoredCommand<TState>(version.Json, new Pay<T>(), "id"));
        return attempt.Error is { } error ? throw error : (T)attempt.Answer!;
    }

    /// <summary>Leaves the note of format 7. It ends before the number of objects.</summary>
    private void RemoveNames()
    {
        var key = new RowKey(RowKey.Answers, "id");
        var row = _replica.Rows.Find(key)!;
        var start = Array.IndexOf(row.Json, (byte)0, sizeof(uint)) + 1;
        var note = AnswerNote.Read(row.Json.AsMemory(start));
        note.Meanings.Clear();
        Assert.Empty(note.Objects!);
        var released = new Row([.. row.Json[..start], .. note.ToBytes()[..^1]], row.Upgrades);
        Assert.True(_replica.TryCommit(new(1, 0) { Writes = { (key, released) } }));
    }

    private sealed class NextTill() : ContractState(VerdictJson.Default)
    {
        public Cell<int> Count => Cell("count", 0);
    }

    private sealed class Moved() : ContractState(VerdictJson.Default)
    {
        public Cell<int> Count => Cell("count", 0);
    }

    private sealed class Declaring() : ContractState(VerdictJson.Default)
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Receipt<Shifted>>("receipts");
    }

    private sealed class Converting() : ContractState(VerdictJson.Default)
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Receipt<Shifted>>("receipts", Shift);
    }

    private sealed class WithTable() : ContractState(VerdictJson.Default)
    {
        public Table<Receipt<Shifted>> Receipts => Table<Receipt<Shifted>>("receipts", Shift);
    }

    private sealed class WithPlainTable() : ContractState(VerdictJson.Default)
    {
        public Table<Receipt<Shifted>> Receipts => Table<Receipt<Shifted>>("receipts");
    }

    private sealed class Renamed<T>() : ContractState(VerdictJson.Default)
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Outcome<T>>("receipts", Renaming);
    }

    private sealed record Outcome<T>(T Result);

    private sealed record Pay<T> : ICommand<ContractState, T>
    {
        public static T? Answer { get; set; }

        public T Apply(ContractState state) => Answer!;
    }

    private sealed record Ask : ICommand<Moved, Verdict>
    {
        public Verdict Apply(Moved state) => Verdict.Paid;
    }

    private sealed record NextAsk : ICommand<NextTill, Shifted>
    {
        public Shifted Apply(NextTill state) => Shifted.Paid;
    }

    private sealed record Receipt<T>(T Verdict) : OpenRecord;

    [JsonSerializable(typeof(Receipt<Verdict>)), JsonSerializable(typeof(Pay<Receipt<Verdict>>))]
    [JsonSerializable(typeof(Receipt<Shifted>)), JsonSerializable(typeof(Pay<Receipt<Shifted>>))]
    [JsonSerializable(typeof(Pay<Verdict>)), JsonSerializable(typeof(Pay<Shifted>))]
    [JsonSerializable(typeof(Outcome<Verdict>)), JsonSerializable(typeof(Pay<Outcome<Verdict>>))]
    [JsonSerializable(typeof(Outcome<Shifted>)), JsonSerializable(typeof(Pay<Outcome<Shifted>>))]
    [JsonSerializable(typeof(Ask)), JsonSerializable(typeof(NextAsk))]
    private sealed partial class VerdictJson : JsonSerializerContext;
}
