using Synod.Blobs.Metadata;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Blobs.Tests;

public sealed class ObjectRecordTests
{
    private const ulong Blob = 7;

    private static readonly NodeId Uploader = new(3);
    private static readonly NodeId Other = new(1);
    private static readonly ObjectRecord Running = ObjectRecord.Empty.Begin(Blob, Uploader, _ => true);
    private static readonly ObjectVersion Version = new("v", DateTimeOffset.UnixEpoch) { Extents = [new(Blob, 1)] };

    [Fact]
    public void The_upload_of_a_removed_node_cannot_commit_after_it_is_cancelled() => Assert.Throws<BlobException>(
        () => Running.Review(_ => true, Configuration.OfMajority(2)).Commit([Blob], 1, r => r.With(Version)));

    [Fact]
    public void After_repair_has_passed_an_upload_needs_quorums_of_the_new_voters()
    {
        var passed = Running.Review(_ => true, new Configuration(5, [Other, Uploader], QuorumSystem.Majority(2)))
            .Review(_ => true, Configuration.OfMajority(3));
        Assert.False(passed.Commit([Blob], 4, r => r.With(Version)).IsCommitted(Blob));
        Assert.True(passed.Commit([Blob], 5, r => r.With(Version)).IsCommitted(Blob));
    }

    [Fact]
    public void An_object_of_10000_parts_and_its_replacement_fit_into_one_register()
    {
        var parts = Enumerable.Range(1, 10_000)
            .Select(n => new Part(n, new((ulong)n, 500_000_000), new string('0', 32), Version.Modified)).ToList();
        var old = Version with { Extents = [.. parts.Select(p => p.Extent)] };
        var payload = RecordCodec.Write(Running.With(old).With(new Multipart(Version, parts)));
        Assert.InRange(payload.Length, 1, new RegisterOptions().PayloadBytesMax);
        Assert.Equal(5_000_000_000_000, RecordCodec.ReadObject(payload).Versions[0].Size);
        Assert.Equal(parts, RecordCodec.ReadObject(payload).Multiparts[0].Parts);
    }

    [Fact]
    public void A_record_of_another_format_is_not_taken_for_an_empty_one()
    {
        var payload = RecordCodec.Write(Running).ToArray();
        byte[][] others = [[2, .. payload[1..]], payload[..^1], [.. payload, 0]];
        Assert.All(others, other => Assert.Throws<BlobException>(() => RecordCodec.ReadObject(other)));
    }
}
