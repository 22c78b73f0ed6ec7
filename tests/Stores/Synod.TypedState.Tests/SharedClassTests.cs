using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Tests;

/// <summary>A conversion from kilometres to metres keeps the type, so only the shared class shows a gap.</summary>
public sealed partial class SharedClassTests
{
    private static readonly Func<JsonNode, JsonNode> Metres = Scaling("Trip.Distance");

    [Theory]
    [InlineData(true), InlineData(false)]
    public void An_import_demands_a_conversion_in_all_tables_of_its_class(bool isOfBackup)
    {
        var first = new TestState<Kilometres>();
        first.Execute(new Store("archive", 7));
        var export = isOfBackup ? ExportOfBackup(first.Rows) : first.Export();

        var refusal = Assert.Throws<StateFormatException>(() => Imported<Forgetful>(export));

        Assert.Matches("archive: Trip.Distance has no conversion, but claims converts the same Trip", refusal.Message);
        Assert.Equal(7, Imported<Kilometres>(export).Archive["a"].Trip.Distance);
        Assert.Equal(7000, Imported<Complete>(export).Archive["a"].Trip.Distance);
    }

    [Fact]
    public void A_table_from_after_a_conversion_is_imported_beside_older_rows()
    {
        var first = new TestState<OnlyClaims>();
        first.Execute(new Store("claims", 7));
        var second = first.StartBeside<Forgetful>();
        second.Execute(new Store("archive", 7000));
        var duringDeployment = first.Export();
        second.StopOthers();

        Assert.All([duringDeployment, second.Export(), ExportOfBackup(second.Rows)], static export =>
        {
            var state = Imported<Forgetful>(export);
            Assert.Equal(7000, state.Claims["a"].Trip.Distance);
            Assert.Equal(7000, state.Archive["a"].Trip.Distance);
        });
    }

    [Fact]
    public void A_property_from_after_a_conversion_needs_none_in_an_import()
    {
        var first = new TestState<OnlyClaims>();
        first.Execute(new Store("claims", 7));
        var before = first.Export();
        first.StartBeside<WithReturns>().Execute(new Return(500));

        Assert.Equal(new(new(7000)), Imported<WithReturns>(before).Claims["a"]);
        Assert.Equal(new(new(7000), new(500)), Imported<WithReturns>(first.Export()).Claims["a"]);
    }

    [Fact]
    public void An_undeclared_answer_is_refused_across_a_conversion_of_its_class()
    {
        var first = new TestState<Kilometres>();
        first.Execute(new Store("claims", 7), "old");
        var second = first.StartBeside<Complete>();
        second.Execute(new Store("claims", 7000), "new");

        Assert.Throws<StateFormatException>(() => first.Execute(new Store("claims", 7000), "new"));
        second.StopOthers();
        var refusal = Assert.Throws<StateFormatException>(() => second.Execute(new Store("claims", 7), "old"));
        Assert.Matches("Trip.Distance.*UpgradeAnswers", refusal.Message);
        Assert.Equal(new(7000), second.Execute(new Store("claims", 7000), "new"));
    }

    [Fact]
    public void A_late_declaration_converts_only_the_answers_from_before_the_conversion()
    {
        var first = new TestState<Kilometres>();
        first.Execute(new Store("claims", 7), "old");
        first.StartBeside<Complete>().Execute(new Store("claims", 7000), "new");
        var third = first.StartBeside<Declaring>();

        Assert.Equal(new(7000), third.Execute(new Store("claims", 7), "old"));
        Assert.Throws<StateFormatException>(() => third.Execute(new Store("claims", 7000), "new"));
    }

    [Fact]
    public void An_undeclared_answer_survives_a_new_table_with_the_same_conversion()
    {
        var first = new TestState<ClaimsInMetres>();
        first.Execute(new Store("claims", 7000), "id");

        Assert.Equal(new(7000), first.StartBeside<Complete>().Execute(new Store("claims", 7000), "id"));
    }

    private static Func<JsonNode, JsonNode> Scaling(string path) =>
        RowUpgrade.Convert(path, static old => (long)old! * 1000, static now => (long)now! / 1000);

    private static List<ExportedRow> ExportOfBackup(Rows rows) => [.. new RowExport(new UntypedState(), rows).All()];

    private static T Imported<T>(List<ExportedRow> export)
        where T : ContractState, new()
    {
        var fresh = new TestState<T>();
        export.ForEach(fresh.Import);
        return fresh.State;
    }

    private class OnlyClaims() : ContractState(TripJson.Default)
    {
        public Table<Claim> Claims => Table<Claim>("claims", OfClaims);

        protected virtual Func<JsonNode, JsonNode>[] OfClaims => [];
    }

    private class Kilometres : OnlyClaims
    {
        public Table<Claim> Archive => Table<Claim>("archive", OfArchive);

        protected virtual Func<JsonNode, JsonNode>[] OfArchive => [];
    }

    private class Forgetful : Kilometres
    {
        protected override Func<JsonNode, JsonNode>[] OfClaims => [Metres];
    }

    private class Complete : Forgetful
    {
        protected override Func<JsonNode, JsonNode>[] OfArchive => [Metres];
    }

    private sealed class Declaring : Complete
    {
        public AnswerUpgrades Trips => UpgradeAnswers<Trip>("trips", Scaling("Distance"));
    }

    private sealed class ClaimsInMetres : OnlyClaims
    {
        protected override Func<JsonNode, JsonNode>[] OfClaims => [Metres];
    }

    private sealed class WithReturns() : ContractState(TripJson.Default)
    {
        public Table<RoundClaim> Claims => Table<RoundClaim>("claims", Metres);
    }

    private sealed record Trip(long Distance) : OpenRecord;

    private sealed record Claim(Trip Trip) : OpenRecord;

    private sealed record RoundClaim(Trip Trip, Trip? Back = null) : OpenRecord;

    private sealed record Store(string Table, long Distance) : ICommand<OnlyClaims, Trip>
    {
        public Trip Apply(OnlyClaims state)
        {
            var table = Table == "claims" ? state.Claims : ((Kilometres)state).Archive;
            table["a"] = new(new(Distance));
            return table["a"].Trip;
        }
    }

    private sealed record Return(long Distance) : ICommand<WithReturns, bool>
    {
        public bool Apply(WithReturns state)
        {
            state.Claims["a"] = state.Claims["a"] with { Back = new(Distance) };
            return true;
        }
    }

    [JsonSerializable(typeof(Claim)), JsonSerializable(typeof(RoundClaim))]
    [JsonSerializable(typeof(Store)), JsonSerializable(typeof(Return))]
    private sealed partial class TripJson : JsonSerializerContext;
}
