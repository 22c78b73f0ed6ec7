using Synod.Contracts.Typed;
using Synod.TypedState.Contract;
using Synod.TypedState.Tests.Histories;
using Synod.TypedState.Versions;
using static Synod.TypedState.Tests.Ledgers;

namespace Synod.TypedState.Tests;

/// <summary>A developer follows the first suggestion of a refusal.</summary>
public sealed class RemedyTests
{
    private readonly Replica _replica = new(members: 2);

    [Fact]
    public void A_forgotten_rename_is_suggested_before_anything_that_discards_data()
    {
        _replica.Deploy(Version<Ledger<Entry<int>>>(), 0, 1);

        var problems = _replica.Start(0, Version<Ledger<Renamed>>())!.Split('\n');

        Assert.Collection(
            problems,
            static lost => Assert.Matches("""Rename\("Cents", \.\.\.\).*Remove""", lost),
            static added => Assert.Matches("""Rename\("Cents", "Sum"\).*nullable""", added));
    }

    [Fact]
    public void A_conversion_without_a_path_names_the_one_for_whole_values()
    {
        var refusal = Assert.Throws<ArgumentException>(
            () => RowUpgrade.Convert("", static old => old, static now => now));

        Assert.Matches("cell.*RowUpgrade.TwoWay", refusal.Message);
    }

    [Fact]
    public void A_read_on_a_refused_instance_leads_to_the_health_check()
    {
        _replica.Store(_replica.Deploy(Version<Ledger<Entry<int>>>(), 0, 1), new Entry<int>(1));
        var refused = Version<Ledger<Renamed>>();
        Assert.NotNull(_replica.Start(0, refused));

        Assert.Matches("health check.*as a property", Record.Exception(() => _replica.Load(refused))?.Message);
    }

    [Fact]
    public void A_refusal_shows_letters_outside_ascii()
    {
        _replica.Store(_replica.Deploy(Version<Ledger<Tagged>>(), 0, 1), new Tagged(1) { Tags = ["Jörg\n"] });
        var lossy = RowUpgrade.Convert("Tags[]", static _ => "", static now => now);
        var mismatch = new Layout([new(RowPath.Root, ValueShape.TextEnum) { Texts = ["Ann"] }])
            .FirstMismatchIn("\"J\\u00F6rg\""u8);

        Assert.Contains("\"Jörg\\n\"", _replica.Start(0, Version<Ledger<Tagged>>(lossy)), StringComparison.Ordinal);
        Assert.Equal("\"Jörg\"", mismatch?.Text);
    }
}
