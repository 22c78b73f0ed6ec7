using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests;

/// <summary>No catalog checks these types, so a repeated command gets the first answer or a refusal.</summary>
public sealed partial class UndeclaredAnswerTests
{
    private enum Verdict { Declined, Paid }

    private enum Shifted { Pending, Declined, Paid }

    [Fact]
    public void An_answer_can_gain_and_lose_a_property()
    {
        Assert.Equal(new(Verdict.Paid, 7), Repeated<Brief<Verdict>, Full<Verdict>>(new(Verdict.Paid)));
        Assert.Equal(new(Verdict.Paid), Repeated<Full<Verdict>, Brief<Verdict>>(new(Verdict.Paid, 3)));
    }

    [Fact]
    public void A_renamed_property_is_refused() =>
        Assert.Throws<StateFormatException>(() => Repeated<Full<Verdict>, Renamed>(new(Verdict.Paid, 3)));

    [Fact]
    public void A_renumbered_enum_is_refused_also_beside_another_change()
    {
        Assert.Throws<StateFormatException>(() => Repeated<Brief<Verdict>, Brief<Shifted>>(new(Verdict.Paid)));
        Assert.Throws<StateFormatException>(() => Repeated<Brief<Verdict>, Full<Shifted>>(new(Verdict.Paid)));
        Assert.Throws<StateFormatException>(() => Repeated<Full<Verdict>, Brief<Shifted>>(new(Verdict.Paid)));
    }

    [Fact]
    public void A_late_declaration_does_not_replace_the_rename()
    {
        Full<Verdict> answer = new(Verdict.Paid, 3);

        Assert.Throws<StateFormatException>(() => Repeated<Full<Verdict>, Declaring, Renamed>(answer));
        Assert.Throws<StateFormatException>(() => Repeated<Full<Verdict>, WithTable, Renamed>(answer));
        Assert.Equal(new(Verdict.Paid, 3), Repeated<Full<Verdict>, Renaming, Renamed>(answer));
        Assert.Equal(new(Verdict.Paid, 7), Repeated<Brief<Verdict>, Declaring, Renamed>(new(Verdict.Paid)));
    }

    private static TNext Repeated<TFirst, TNext>(TFirst answer) => Repeated<TFirst, Till, TNext>(answer);

    private static TNext Repeated<TFirst, TState, TNext>(TFirst answer)
        where TState : Till, new()
    {
        var state = new TestState<Till>();
        Pay<TFirst>.Answer = answer;
        state.Execute(new Pay<TFirst>(), "id");
        Pay<TNext>.Answer = default;
        return state.StartBeside<TState>().Execute(new Pay<TNext>(), "id");
    }

    private class Till() : ContractState(TillJson.Default)
    {
        public Cell<int> Count => Cell("count", 0);
    }

    private sealed class Declaring : Till
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Renamed>("receipts");
    }

    private sealed class WithTable : Till
    {
        public Table<Renamed> Receipts => Table<Renamed>("receipts");
    }

    private sealed class Renaming : Till
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Renamed>("receipts", RowUpgrade.Rename("Fee", "Charge"));
    }

    private sealed record Pay<T> : ICommand<Till, T>
    {
        public static T? Answer { get; set; }

        public T Apply(Till state) => Answer!;
    }

    private sealed record Brief<T>(T Verdict) : OpenRecord;

    private sealed record Full<T>(T Verdict, int Fee = 7);

    private sealed record Renamed(Verdict Verdict, int Charge = 7);

    [JsonSerializable(typeof(Brief<Verdict>)), JsonSerializable(typeof(Pay<Brief<Verdict>>))]
    [JsonSerializable(typeof(Brief<Shifted>)), JsonSerializable(typeof(Pay<Brief<Shifted>>))]
    [JsonSerializable(typeof(Full<Verdict>)), JsonSerializable(typeof(Pay<Full<Verdict>>))]
    [JsonSerializable(typeof(Full<Shifted>)), JsonSerializable(typeof(Pay<Full<Shifted>>))]
    [JsonSerializable(typeof(Renamed)), JsonSerializable(typeof(Pay<Renamed>))]
    private sealed partial class TillJson : JsonSerializerContext;
}
