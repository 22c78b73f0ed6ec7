using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests;

public sealed partial class ConvertedIndexTests
{
    [Fact]
    public void An_index_on_the_result_of_a_row_conversion_waits_for_the_next_deployment()
    {
        var conflict = Assert.Single(StateShape.Of<ByLast>().ConflictsWith(StateShape.Of<Joined>()));

        Assert.Matches("changes the indexed value Last", conflict);
        Assert.Empty(StateShape.Of<ByLast>().ConflictsWith(StateShape.Of<Split>()));
    }

    [Fact]
    public void An_index_on_another_value_needs_no_wait()
    {
        Assert.Empty(StateShape.Of<ByOthers>().ConflictsWith(StateShape.Of<Joined>()));
        Assert.Empty(StateShape.Of<WithSubtypes>().ConflictsWith(StateShape.Of<Joined>()));
    }

    [Fact]
    public void A_name_that_does_not_survive_the_way_back_waits_for_the_end_of_the_deployment()
    {
        var old = new TestState<Joined>();
        var next = old.StartBeside<Split>();
        next.Execute(new Admit("Ann", "van Lee"));

        Assert.Equal("Ann van Lee", old.State.Patients["a"].Name);
        Assert.Throws<StateFormatException>(() => next.Execute(new Admit("Mary Ann", "Lee")));
        next.StopOthers();
        next.Execute(new Admit("Mary Ann", "Lee"));
    }

    private sealed class Joined() : ContractState(PatientJson.Default)
    {
        public Table<Patient1> Patients => Table<Patient1>("patients");
    }

    private class Split() : ContractState(PatientJson.Default)
    {
        public Table<Patient2> Patients => Table<Patient2>("patients", RowUpgrade.TwoWay(
            row =>
            {
                var parts = ((string)row["Name"]!).Split(' ', 2);
                row["First"] = parts[0];
                row["Last"] = parts.ElementAtOrDefault(1) ?? "";
                row.AsObject().Remove("Name");
                return row;
            },
            row =>
            {
                row["Name"] = $"{row["First"]} {row["Last"]}".TrimEnd();
                row.AsObject().Remove("First");
                row.AsObject().Remove("Last");
                return row;
            }));
    }

    private sealed class ByLast : Split
    {
        public TableIndex<Patient2> Index => Patients.Index(nameof(Patient2.Last));
    }

    private sealed class ByOthers : Split
    {
        public TableIndex<Patient2> Index => Patients.Index(nameof(Patient2.Age), nameof(Patient2.Ward));
    }

    private sealed class WithSubtypes() : ContractState(PatientJson.Default)
    {
        public Table<Person> Patients =>
            Table<Person>("patients", RowUpgrade.TwoWay(static row => row, static row => row));

        public TableIndex<Person> Index => Patients.Index(nameof(Person.Age));
    }

    [JsonDerivedType(typeof(Child), "child")]
    private record Person(string Name, int Age) : OpenRecord;

    private sealed record Child(string Name, int Age) : Person(Name, Age);

    private sealed record Patient1(string Name, int Age) : OpenRecord;

    private sealed record Patient2(string First, string Last, int Age, string? Ward = null) : OpenRecord;

    private sealed record Admit(string First, string Last) : ICommand<Split, bool>
    {
        public bool Apply(Split state)
        {
            state.Patients["a"] = new(First, Last, 30);
            return true;
        }
    }

    [JsonSerializable(typeof(Patient1)), JsonSerializable(typeof(Patient2)), JsonSerializable(typeof(Admit))]
    [JsonSerializable(typeof(Person))]
    private sealed partial class PatientJson : JsonSerializerContext;
}
