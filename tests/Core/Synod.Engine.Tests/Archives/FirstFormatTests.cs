using Synod.KeyValue.Archives;

namespace Synod.Engine.Tests;

/// <summary>A snapshot that the first build saved, with two keys and a lease of 600 s on one of them.</summary>
public sealed class FirstFormatTests
{
    private const int HashBytes = 32;

    private const string Saved =
        "PAAAAAEBAABhJ4k1U05ZRHNob3TbVj+sA83h6AAAAAABAAAAAAAAAAEAAAABAAAABQAAAAAAAACb5CcAAAAAAAqvkodbLHKyUwAAAAIBAACns8" +
        "TOAQAAAAEAAAACAAAAAAAAAN+B4D8iU6QrAwAAAAAAAAAfAAAAAQEAAAAWAAAAaHR0cDovLzEyNy4wLjAuMTozMDA2MAEAAAAAAAAACAAAAAAA" +
        "AAApAAAAAwEAAAtqrGkBAwAAAAAAAAD//////////wqvkodbLHKyAAAAAAAAAACb5CcAAAAAABkAAAADAQAAmF4kYAJXygZzpDBfWFgCAAAAAA" +
        "AA8dzpIwAAAAA3AAAAAwEAAA0yh3gEAAIAAAAAAAAAAQAAAGtXygZzpDBfWAEAAAB2AAMAAAAAAAAAAQAAAHoAAAAAAAAAAAEAAAAxEAAAAAQB" +
        "AACrBcBxBQAAAAAAAAADAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA" +
        "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA" +
        "AAAAAAAAAAAAAAAAAAAAAAA4HrCgtBb6b7X9GvmBj4EtxdfO93hhCHTNuHroeaXNGw==";

    [Fact]
    public void A_snapshot_of_the_first_format_can_still_be_restored()
    {
        var archive = new SnapshotArchive();
        archive.Take(Convert.FromBase64String(Saved).AsSpan()[..^HashBytes]);
        Assert.Null(archive.End());
        var state = archive.State();
        Assert.Equal((3L, 2L, 1L), (state.Revision, state.Keys, state.Leases));
    }
}
