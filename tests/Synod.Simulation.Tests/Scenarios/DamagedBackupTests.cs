using System.Text;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Settings;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Registers;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using Synod.Storage.Snapshots;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Damage in a backup costs only what is damaged, and that is named.</summary>
[Trait("Category", "Slow")]
public sealed class DamagedBackupTests
{
    private static readonly RestoreChoices SkippingDamage = new(null, [], SkipsDamage: true);

    [Fact]
    public void A_backup_with_damaged_content_restores_the_rest_and_its_cluster_can_be_saved_again() =>
        Run(1, [.. NodeWorld.OtherStores], static async (_, tools) =>
        {
            var backup = await BackUpTwoObjectsAsync(tools);
            var (spare, at) = (SpareOf(tools), backup.AsSpan().IndexOf(ValueOf("fragile")));
            var name = $"{StoreCalls.Bucket.Name}/fragile";

            // The four bytes before the content are its checksum.
            foreach (var damaged in new[] { Flip(backup, at - 1), Flip(backup, at) })
            {
                spare.Wipe();
                var refusal = Assert.Throws<BackupException>(() => new OfflineTool(spare).Restore(damaged));
                Assert.Contains("--skip-damaged", refusal.Message);
                var summary = new OfflineTool(spare).Restore(damaged, SkippingDamage);
                Assert.EndsWith($": {name}", summary.Warning);
            }

            spare.Start();
            await tools.ReadyAsync(spare);
            var again = (await spare.Process!.CallAsync(ClusterChanges.BackUpAsync))!;
            var saved = new ArchiveReader(new MemoryStream(again), null, default).ReadAll(static _ => { });
            Assert.EndsWith($": {name}", saved.Warning);
            Assert.True(again.AsSpan().IndexOf(ValueOf("sound")) >= 0);
        });

    /// <summary>The end of a store and the length of a record are needed to find the next store.</summary>
    [Fact]
    public void Damage_in_a_store_that_is_left_out_keeps_the_others_whole_or_refuses_the_backup() =>
        Run(1, [.. NodeWorld.OtherStores], static async (_, tools) =>
        {
            var backup = (await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync))!;
            var (whole, end) = (Read(backup, "")!, backup.Length);
            foreach (var store in whole.Stores.Skip(1).Reverse())
            {
                var start = end - (int)store.Bytes;
                var read = Enumerable.Range(start, end - start).Select(at => Read(Flip(backup, at), store.Name))
                    .OfType<BackupSummary>().ToList();

                Assert.All(read, summary => Assert.Equal(whole.Stores.Where(each => each != store), summary.Stores));
                Assert.InRange(read.Count, end == backup.Length ? store.Bytes : store.Bytes / 2, store.Bytes);
                end = start;
            }

            static BackupSummary? Read(byte[] file, string without)
            {
                try
                {
                    return new ArchiveReader(new MemoryStream(file), null, default)
                        .ReadAll(static _ => { }, new RestoreChoices(null, [without]));
                }
                catch (BackupException)
                {
                    return null; // The test counts the refusals.
                }
            }
        });

    /// <summary>A small object has its content in that register.</summary>
    [Fact]
    public void Damage_in_the_register_of_an_object_costs_only_that_object() =>
        Run(1, [.. NodeWorld.OtherStores], static async (_, tools) =>
        {
            var (backup, spare) = (await BackUpTwoObjectsAsync(tools), SpareOf(tools));
            var damaged = Flip(backup, backup.AsSpan().LastIndexOf("fragile"u8)); // This is its ETag.

            spare.Wipe();
            var summary = new OfflineTool(spare).Restore(damaged, SkippingDamage);

            Assert.EndsWith($": {StoreCalls.Bucket.Name}/fragile", summary.Warning);
            spare.Start();
            await tools.ReadyAsync(spare);
            var again = (await spare.Process!.CallAsync(ClusterChanges.BackUpAsync))!;
            Assert.True(again.AsSpan().IndexOf(ValueOf("sound")) >= 0);
            Assert.True(again.AsSpan().IndexOf("fragile"u8) < 0);
        });

    [Fact]
    public void Damage_in_other_metadata_is_never_skipped() =>
        Run(1, [.. NodeWorld.OtherStores], static async (_, tools) =>
        {
            var (backup, spare) = (await BackUpTwoObjectsAsync(tools), SpareOf(tools));
            var (inKey, record) = (backup.AsSpan().LastIndexOf("/fragile"u8) + 1, 0);
            while (record + SnapshotChunk.LengthOf(backup.AsSpan(record)) <= inKey)
            {
                record += SnapshotChunk.LengthOf(backup.AsSpan(record));
            }
            var inBucket = record + SnapshotChunk.LengthOf(backup.AsSpan(record)) - 1;
            byte[] asChunk = [.. backup];
            Assert.Equal((byte)RegisterRecords.Several, asChunk[record + sizeof(uint)]);
            asChunk[record + sizeof(uint)] = (byte)BlobPart.Chunk;

            foreach (var damaged in new[] { Flip(backup, inKey), Flip(backup, inBucket), asChunk })
            {
                spare.Wipe();
                var refusal =
                    Assert.Throws<BackupException>(() => new OfflineTool(spare).Restore(damaged, SkippingDamage));
                Assert.Contains($"--without {StoreName.Objects}", refusal.Message);
            }
        });

    private static async Task<byte[]> BackUpTwoObjectsAsync(OperatorTools tools)
    {
        var objects = tools.Members[0].Process!.Find(StoreName.Objects)!;
        foreach (var key in new[] { "fragile", "sound" })
        {
            Assert.True(await PlainWrites.WriteAsync(objects, key, ValueOf(key)));
        }
        return (await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync))!;
    }

    private static byte[] ValueOf(string key) => Encoding.ASCII.GetBytes($"the content of the object {key}");

    private static byte[] Flip(byte[] file, int at) => [.. file[..at], (byte)(file[at] ^ 1), .. file[(at + 1)..]];

    private static NodeMachine SpareOf(OperatorTools tools)
    {
        var spare = tools.FreeMachine;
        (spare.Settings, spare.IsHidden) = (new CommandLine("spare", [new ClusterMember("spare", spare.Url)]), true);
        return spare;
    }
}
