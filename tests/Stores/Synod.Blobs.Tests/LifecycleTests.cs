using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

public sealed class LifecycleTests
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly LifecycleRule Week = new("week") { Days = 7 };
    private static readonly ObjectKey Key = new("b", 1, "k");

    private readonly ScriptedCluster _cluster = new();

    [Theory]
    [InlineData(0, 0, 0, false)]
    [InlineData(8, 8, 8, true)]
    [InlineData(900, 0, 0, false)]
    [InlineData(0, 900, 0, false)]
    [InlineData(900, 0, null, false)]
    [InlineData(0, null, 900, false)]
    [InlineData(900, null, null, false)]
    [InlineData(-900, 8, 8, true)]
    [InlineData(8, null, 8, true)]
    public void An_object_expires_only_by_the_clocks_of_two_voters(int own, int? second, int? third, bool expires) =>
        _cluster.Run(async () =>
        {
            SetClocks(own, second, third);
            await StoreAsync(Week, ObjectRecord.Empty.With(Version("null", 0)));
            await _cluster.PassAsync();
            Assert.Equal(expires, (await _cluster.Node.Catalog.ReadAsync(Key)).Current is null);
        });

    [Theory]
    [InlineData(-900, 0, 0)]
    [InlineData(-900, null, 0)]
    [InlineData(0, 900, 0)]
    [InlineData(0, -900, null)]
    public void A_new_version_gets_the_right_time_beside_one_wrong_clock(int own, int? second, int? third) =>
        _cluster.Run(async () =>
        {
            SetClocks(own, second, third);
            Assert.InRange(await _cluster.Node.CorrectAsync(Noon.AddDays(own)), Noon, Noon.AddMinutes(1));
        });

    [Fact]
    public void A_removed_rule_does_not_end_an_object_that_is_put_afterwards() => _cluster.Run(async () =>
    {
        SetClocks(0, 0, 0);
        await StoreAsync(new("past") { Date = Noon.AddYears(-1) }, ObjectRecord.Empty.With(Version("null", 0)));
        var other = new Catalog(new RegisterCalls(_cluster.Registers));
        _cluster.Registers.Before = request =>
        {
            if (request is ReadRequest { Key.Span: [(byte)'o', ..] })
            {
                _cluster.Registers.Before = _ => null;
                _ = other.UpdateBucketAsync(Key.Bucket, bucket => bucket! with { Settings = BucketSettings.None });
                _ = other.UpdateAsync(Key, record => record.With(Version("null", 0) with { ETag = "new" }));
            }
            return null;
        };
        await _cluster.PassAsync();
        Assert.Equal("new", (await other.ReadAsync(Key)).Current?.ETag);
    });

    [Fact]
    public void A_version_is_only_hidden_although_a_recovery_has_lost_the_versioning_of_its_bucket() =>
        _cluster.Run(async () =>
        {
            SetClocks(8, 8, 8);
            await StoreAsync(Week, ObjectRecord.Empty.With(Version("null", 0)).With(Version("v", 0)));
            await _cluster.PassAsync();
            var after = await _cluster.Node.Catalog.ReadAsync(Key);
            Assert.Equal((null, 3), (after.Current, after.Versions.Count));
        });

    [Theory]
    [InlineData(7.49, "v")]
    [InlineData(7.5, "marker v")]
    public void A_period_ends_at_midnight_and_a_marker_hides_the_version(double days, string left) =>
        Assert.Equal(left, Left(Week, days, Version("v", 0)));

    [Theory]
    [InlineData(0, 18, "d c")]
    [InlineData(0, 28, "d")]
    [InlineData(2, 28, "d c b")]
    public void A_version_ages_from_its_replacement(int kept, double days, string left) => Assert.Equal(left, Left(
        new("old") { NoncurrentDays = 7, NoncurrentKept = kept }, days,
        Version("d", 20), Version("c", 10), Version("b", 5), Version("a", -99)));

    [Fact]
    public void A_marker_stays_while_it_hides_a_version()
    {
        var (rule, marker) = (new LifecycleRule("lone") { RemovesLoneMarkers = true }, new ObjectVersion("m", Noon));
        Assert.Equal("m v", Left(rule, 99, marker, Version("v", 0)));
        Assert.Equal("", Left(rule, 0, marker));
    }

    [Fact]
    public void A_rule_ends_only_what_its_filter_selects()
    {
        var version = Version("v", 0) with { Tags = [new("a", "1")], Inline = new byte[10] };
        LifecycleRule[] others =
        [
            Week with { Prefix = "kk" }, Week with { Tags = [new("a", "1"), new("b", "")] },
            Week with { BytesMin = 11 }, Week with { BytesMax = 9 }, Week with { Days = int.MaxValue },
        ];
        Assert.All(others, rule => Assert.Equal("v", Left(rule, 99, version)));
        var exact = Week with { Prefix = "k", Tags = version.Tags, BytesMin = 10, BytesMax = 10 };
        Assert.Equal("marker v", Left(exact, 99, version));
    }

    [Fact]
    public void Only_old_uploads_are_aborted()
    {
        var record = ObjectRecord.Empty.With(new Multipart(Version("null", 0) with { UploadId = "old" }, []))
            .With(new Multipart(Version("null", 1) with { UploadId = "new" }, []));
        var after = new LifecycleRule("uploads") { UploadDays = 2 }.Apply("k", record, Noon.AddDays(3), null);
        Assert.Equal("new", after.Multiparts.Single().Id);
    }

    private static ObjectVersion Version(string id, int day) => new(id, Noon.AddDays(day)) { ETag = "e" };

    private static string Left(LifecycleRule rule, double days, params ObjectVersion[] versions) => string.Join(
        ' ', rule.Apply("k", new() { Versions = versions }, Noon.AddDays(days), new("marker", Noon)).Versions
            .Select(static version => version.Id));

    private void SetClocks(int own, int? second, int? third)
    {
        _cluster.Clock = peer =>
            Noon.AddDays(peer is null ? own : (peer == ScriptedCluster.Third ? third : second) ?? 0);
        _cluster.Answer = (peer, _) =>
            (peer == ScriptedCluster.Third ? third : second) is null ? ChunkStatus.Missing : ChunkStatus.Done;
    }

    private async Task StoreAsync(LifecycleRule rule, ObjectRecord record)
    {
        var catalog = _cluster.Node.Catalog;
        await catalog.UpdateBucketAsync(Key.Bucket, bucket => bucket! with { Settings = new() { Lifecycle = [rule] } });
        await catalog.UpdateAsync(Key, _ => record);
    }
}
