using System.Text;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Node.Backup;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Damage without a sound copy costs only what is damaged, and that is named.</summary>
public sealed class PartialLossTests
{
    private const ulong SeedWithValueFiles = 16;

    private static readonly byte[] Fragile = ValueOf("fragile");

    [Theory]
    [InlineData("read")]
    [InlineData("compared")]
    [InlineData("missing")]
    [InlineData("sent")]
    public void A_survivor_loses_only_its_damaged_value_and_can_be_saved_and_grow(string how) =>
        Run(SeedWithValueFiles, [], async (world, tools) =>
        {
            var (survivor, log) = (tools.Members[0], new StringBuilder());
            foreach (var key in new[] { "fragile", "sound", "last" })
            {
                Assert.True(await PlainWrites.WriteAsync(KeysOf(survivor), key, ValueOf(key)));
            }
            await tools.RestClientsAsync();
            await world.Routines.DelayAsync(3000);
            tools.Members.ForEach(static member => member.Stop());
            tools.Members.RemoveAll(member => member != survivor);
            new OfflineTool(survivor).Recover();
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            await survivor.TerminateAsync();
            var files = survivor.Disk[StoreName.Keys];
            var (name, at) = files.Names.Where(static name => name.StartsWith("values-", StringComparison.Ordinal))
                .Select(name => (name, At: files.Snapshot(name).AsSpan().IndexOf(Fragile))).Single(f => f.At >= 0);
            files.Rot(name, at, bits: 1);
            if (how == "missing")
            {
                files.Lose(name);
            }
            world.Logged += (_, line) => log.AppendLine(line);
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);

            if (how == "sent")
            {
                await tools.ReadyAsync(await tools.AddAsync());
            }
            if (how == "compared")
            {
                var outcome = await PlainWrites.CommandAsync(KeysOf(survivor), static writer =>
                {
                    writer.Txn(new TxnShape(1, 1, 0));
                    writer.Compare(new() { Key = "fragile"u8, Target = ComparisonTarget.Value, Value = Fragile });
                    writer.Put(new() { Key = "equal"u8 });
                });
                Assert.NotNull(outcome);
                Assert.True(survivor.Process!.Keys.Node.State.Store.Contains("equal"u8));
            }
            await tools.RetryAsync(
                "no backup", async () => await survivor.Process!.CallAsync(ClusterChanges.BackUpAsync) is not null);

            Assert.Contains("the value of the key fragile at revision", log.ToString());
            await survivor.TerminateAsync();
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            var added = await tools.AddAsync();
            await tools.ReadyAsync(added);
            var store = added.Process!.Keys.Node.State.Store;
            Assert.True(store.Contains("sound"u8) && store.Contains("last"u8) && !store.Contains("fragile"u8));
        });

    [Fact]
    public void A_backup_with_damaged_content_restores_the_rest_and_its_cluster_can_be_saved_again() =>
        Run(1, [.. NodeWorld.OtherStores], static async (_, tools) =>
        {
            var objects = tools.Members[0].Process!.Find(StoreName.Objects)!;
            foreach (var key in new[] { "fragile", "sound" })
            {
                Assert.True(await PlainWrites.WriteAsync(objects, key, ValueOf(key)));
            }
            var backup = (await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync))!;
            var (spare, at) = (SpareOf(tools), backup.AsSpan().IndexOf(Fragile));
            var name = $"{StoreCalls.Bucket.Name}/fragile";

            // The four bytes before the content are its checksum.
            foreach (var damaged in new[] { Flip(backup, at - 1), Flip(backup, at) })
            {
                spare.Wipe();
                var refusal = Assert.Throws<BackupException>(() => new OfflineTool(spare).Restore(damaged));
                Assert.Contains("--skip-damaged", refusal.Message);
                var summary = new OfflineTool(spare).Restore(damaged, new RestoreChoices(null, [], SkipsDamage: true));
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

    private static byte[] ValueOf(string key) => Encoding.ASCII.GetBytes($"the long value of the key {key}, in a file");

    private static byte[] Flip(byte[] file, int at) => [.. file[..at], (byte)(file[at] ^ 1), .. file[(at + 1)..]];

    private static StoreAt KeysOf(NodeMachine member) => member.Process!.Find(StoreName.Keys)!;

    private static NodeMachine SpareOf(OperatorTools tools)
    {
        var spare = tools.FreeMachine;
        (spare.Settings, spare.IsHidden) = (new CommandLine("spare", [new ClusterMember("spare", spare.Url)]), true);
        return spare;
    }
}
