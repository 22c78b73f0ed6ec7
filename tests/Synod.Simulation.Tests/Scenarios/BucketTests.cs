using System.Text;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Buckets with versions, settings, lifecycle rules and multipart uploads on whole nodes.</summary>
public sealed class BucketTests
{
    private static readonly Field Temporary = new("kind", "temporary");

    private static readonly Bucket Photos = new("photos", 7, DateTimeOffset.UnixEpoch)
    {
        Settings = new BucketSettings { Grants = Grants.UserRead }.With("website", "<index/>"),
    };

    [Fact]
    [Trait("Category", "Slow")]
    public void Versions_settings_uploads_and_access_keys_survive_a_refill_and_a_restore() =>
        Run(1, [StoreName.Objects], static async (_, tools) =>
        {
            string[] expected =
            [
                "photos Enabled UserRead <index/>", "user: laptop", "groups: 2030/ a",
                "2030/x: third/PublicRead second first", "2030/y: deleted only", "a: upload of part",
            ];
            await CallAsync(tools.Members[0], async node =>
            {
                await node.Catalog.UpdateBucketAsync(Photos.Name, static _ => Photos);
                await node.Catalog.UpdateAccessKeysAsync("user", static _ => [new(1, 2, Photos.Created, "laptop")]);
                await PutAsync(node, "2030/x", "replaced");
                await PutAsync(node, "2030/x", "first");
                var versioned = await node.Catalog.UpdateBucketAsync(
                    Photos.Name, static bucket => bucket! with { Versioning = Versioning.Enabled });
                await node.Catalog.FenceNullVersionsAsync(versioned!);
                await PutAsync(node, "2030/x", "second");
                await PutAsync(node, "2030/x", "third", version => version with { Grants = Grants.PublicRead });
                await PutAsync(node, "2030/y", "only");
                await DeleteAsync(node, "2030/y");
                await BeginUploadAsync(node, "a", days: 0);
            });
            foreach (var member in tools.Members[..2])
            {
                member.Stop();
                member.Wipe();
                tools.Start(member);
                await tools.ReadyAsync(member);
            }
            var backup = await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync);
            tools.Members[2].Stop();

            Assert.Equal(expected, await DescribeAsync(tools.Members[1]));
            Assert.Equal(expected, await DescribeAsync(await BackupTests.RestoreAsync(tools, backup!)));
        });

    [Fact]
    [Trait("Category", "Slow")]
    public void Lifecycle_rules_end_only_what_they_select_while_a_member_is_down() =>
        Run(1, [StoreName.Objects], static async (world, tools) =>
        {
            LifecycleRule[] rules =
            [
                new("tagged") { Prefix = "t", Tags = [Temporary], Days = 3 },
                new("history") { Prefix = "h", NoncurrentDays = 3, NoncurrentKept = 1, RemovesLoneMarkers = true },
                new("uploads") { UploadDays = 3 },
            ];
            string[] expected =
            [
                "h1: 4 3", "t-old: deleted old", "t-plain: plain", "t-young: young", "u-young: upload of part",
            ];
            await CallAsync(tools.Members[0], async node =>
            {
                await node.Catalog.UpdateBucketAsync(
                    Photos.Name, static _ => Photos with { Versioning = Versioning.Enabled });
                foreach (var content in "1234")
                {
                    await PutAsync(node, "h1", $"{content}", version => Aged(version, 5));
                }
                await DeleteAsync(node, "h2");
                await PutAsync(node, "t-old", "old", version => Aged(version, 5) with { Tags = [Temporary] });
                await PutAsync(node, "t-plain", "plain", version => Aged(version, 5));
                await PutAsync(node, "t-young", "young", version => Aged(version, 2) with { Tags = [Temporary] });
                await BeginUploadAsync(node, "u-old", days: 5);
                await BeginUploadAsync(node, "u-young", days: 2);
            });
            tools.Members[2].Stop();

            await CallAsync(tools.Members[1], node => node.Catalog.UpdateBucketAsync(
                Photos.Name, bucket => bucket! with { Settings = bucket.Settings with { Lifecycle = rules } }));

            await world.Routines.DelayAsync(world.Options.Blobs.CollectInterval * 4);
            Assert.Equal(expected, (await DescribeAsync(tools.Members[0]))[3..]);
        });

    [Fact]
    public void A_backup_fails_while_a_member_that_could_have_the_lost_content_is_down() =>
        Run(1, [StoreName.Objects], static async (_, tools) =>
        {
            await tools.RestClientsAsync();
            foreach (var medium in tools.Members.SelectMany(static m => m.Disk.Chunks!.Tree).Select(d => d.Medium))
            {
                medium.Names.ToList().ForEach(medium.Lose);
            }
            await tools.Members[2].TerminateAsync();

            var failure = await BackupTests.FailureOfAsync(tools.Members[0], Stream.Null);

            Assert.Contains($"the content of {StoreCalls.Bucket.Name}/k", failure, StringComparison.Ordinal);
        });

    private static ObjectVersion Aged(ObjectVersion version, int days) =>
        version with { Modified = version.Modified.AddDays(-days) };

    /// <summary>The simulated calendar begins at this time.</summary>
    private static ObjectVersion NewVersion(string id) => new(id, new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private static Task CallAsync(NodeMachine member, Func<BlobNode, Task> call) =>
        call(member.Process!.Find(StoreName.Objects)!.Blobs!);

    /// <summary>The writer has read the bucket before it had versions.</summary>
    private static async Task PutAsync(
        BlobNode node, string name, string content, Func<ObjectVersion, ObjectVersion>? change = null)
    {
        using var upload = node.NewUpload(Photos.KeyOf(name));
        await upload.AddAsync(Encoding.UTF8.GetBytes(content));
        await upload.CommitAsync(Photos, (record, bucket) =>
        {
            var version = NewVersion(node.NewVersionId(bucket)) with
            {
                ETag = content,
                Extents = [new(upload.Blob, content.Length)],
            };
            return record.With(change?.Invoke(version) ?? version);
        });
    }

    private static Task<ObjectRecord> DeleteAsync(BlobNode node, string name) => node.Catalog.UpdateAsync(
        Photos, name, (record, bucket) => record.With(NewVersion(node.NewVersionId(bucket))));

    private static async Task BeginUploadAsync(BlobNode node, string name, int days)
    {
        using var upload = node.NewUpload(Photos.KeyOf(name));
        await upload.AddAsync("part"u8.ToArray());
        var draft = Aged(NewVersion(ObjectVersion.NullId), days) with { UploadId = name };
        await upload.CommitAsync(
            record => record.With(new Multipart(draft, [new Part(1, new(upload.Blob, 4), "part", draft.Modified)])));
    }

    /// <summary>All that a client can see of the bucket, with the contents of the chunks.</summary>
    private static async Task<List<string>> DescribeAsync(NodeMachine member)
    {
        var node = member.Process!.Find(StoreName.Objects)!.Blobs!;
        var bucket = (await node.Catalog.ListBucketsAsync()).Single(static each => each.Name == Photos.Name);
        var groups = node.Catalog.ListAsync(bucket, "", "/", "", static _ => true);
        List<string> lines =
        [
            $"{bucket.Name} {bucket.Versioning} {bucket.Settings.Grants} {bucket.Settings.DocumentOf("website")}",
            $"user: {string.Join(' ', (await node.Catalog.ReadAccessKeysAsync("user")).Select(static k => k.Label))}",
            "groups:",
        ];
        await foreach (var (name, _) in groups)
        {
            lines[^1] += $" {name}";
        }
        await foreach (var (name, record) in node.Catalog.ListAsync(
            bucket, "", "", "", static each => each.Versions.Count + each.Multiparts.Count > 0))
        {
            var line = $"{name}:";
            foreach (var version in record!.Versions)
            {
                line += version.IsDeleteMarker ? " deleted" : $" {await ReadAsync(name, version.Extents[0])}";
                line += version.Grants == Grants.None ? "" : $"/{version.Grants}";
            }
            foreach (var part in record.Multiparts.SelectMany(static upload => upload.Parts))
            {
                line += $" upload of {await ReadAsync(name, part.Extent)}";
            }
            lines.Add(line);
        }
        return lines;

        async Task<string> ReadAsync(string name, Extent extent) => Encoding.UTF8.GetString(
            (await node.ReadAsync((await node.ChunksOfAsync(bucket.KeyOf(name), extent.Blob))[0])).Span);
    }
}
