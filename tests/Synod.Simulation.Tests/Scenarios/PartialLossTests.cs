using System.Text;
using Synod.Coordination;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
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
            var log = new StringBuilder();
            var survivor = await LeaveStoppedSurvivorAsync(world, tools);
            var files = survivor.Disk[StoreName.Keys];
            var (name, at) = PlaceOf(survivor, Fragile);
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

    /// <summary>For example, another user owns the file after a copy.</summary>
    [Fact]
    public void A_survivor_deletes_no_key_of_a_file_that_it_cannot_read() =>
        Run(SeedWithValueFiles, [], static async (world, tools) =>
        {
            var survivor = await LeaveStoppedSurvivorAsync(world, tools);
            var (files, unreadable) = (survivor.Disk[StoreName.Keys], PlaceOf(survivor, Fragile).Name);
            files.ReadErrorOf = name => name == unreadable ? new IOException("Permission denied") : null;
            survivor.Disk.IsSuspect = true;

            tools.Start(survivor);
            await world.Routines.DelayAsync(20_000);
            files.ReadErrorOf = null;

            await tools.ReadyAsync(survivor);
            Assert.True(survivor.Process!.Keys.Node.State.Store.Contains("fragile"u8));
            Assert.Contains("Permission denied", survivor.LastStop);
            Assert.Contains("delete it to give up its values", survivor.LastStop);
        });

    [Fact]
    public void A_start_that_has_lost_values_does_not_take_a_later_read_error_for_a_loss() =>
        Run(SeedWithValueFiles, [], static async (world, tools) =>
        {
            var survivor = await LeaveStoppedSurvivorAsync(world, tools);
            var (files, missing) = (survivor.Disk[StoreName.Keys], PlaceOf(survivor, Fragile).Name);
            Assert.NotEqual(missing, PlaceOf(survivor, ValueOf("last")).Name);
            files.Lose(missing);
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            await world.Routines.DelayAsync(5000);

            files.ReadErrorOf = static name => IsValueFile(name) ? new IOException("input/output error") : null;
            survivor.Disk.IsSuspect = true;
            await PlainWrites.CommandAsync(KeysOf(survivor), static writer =>
            {
                writer.Txn(new TxnShape(1, 1, 0));
                writer.Compare(new() { Key = "last"u8, Target = ComparisonTarget.Value, Value = Fragile });
                writer.Put(new() { Key = "equal"u8 });
            });
            await world.Routines.DelayAsync(5000);
            files.ReadErrorOf = null;

            await tools.ReadyAsync(survivor);
            Assert.True(survivor.Process!.Keys.Node.State.Store.Contains("last"u8));
        });

    [Fact]
    public void A_survivor_that_misses_a_file_starts_again_beside_a_joining_member() =>
        Run(SeedWithValueFiles, [], static async (world, tools) =>
        {
            var survivor = await LeaveStoppedSurvivorAsync(world, tools);
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            survivor.Disk[StoreName.Keys].Lose(PlaceOf(survivor, Fragile).Name);
            survivor.Disk.IsSuspect = true;
            var adding = tools.AddAsync();
            await world.Routines.DelayAsync(3000);
            Assert.Equal(2, survivor.Process!.Keys.Node.Membership.List!.Members.Count);

            survivor.Crash(losesPower: false, TimeSpan.Zero);

            var added = await adding;
            await tools.ReadyAsync(added, survivor);
            Assert.True(added.Process!.Keys.Node.State.Store.Contains("last"u8));
        });

    /// <summary>Otherwise the next candidate leads, while the leader still has its lease.</summary>
    [Fact]
    public void A_leader_whose_value_is_lost_keeps_its_key() =>
        Run(SeedWithValueFiles, [], static async (world, tools) =>
        {
            const long Lease = 0x1234_5678_9abc_def0;
            var (key, value) = (QueueKeys.KeyOf("election"u8, Lease), ValueOf("leader"));
            var keys = KeysOf(tools.Members[0]);
            await PlainWrites.CommandAsync(keys, static writer => writer.LeaseGrant(new LeaseGrant(Lease, 3600)));
            var put = await PlainWrites.CommandAsync(
                keys, writer => writer.Put(new() { Key = key, Value = value, Lease = Lease }));
            var survivor = await LeaveStoppedSurvivorAsync(world, tools);
            var (name, at) = PlaceOf(survivor, value);
            survivor.Disk[StoreName.Keys].Rot(name, at, bits: 1);

            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            await tools.RetryAsync(
                "no backup", async () => await survivor.Process!.CallAsync(ClusterChanges.BackUpAsync) is not null);

            var created = ((StoreOutcome)put!).Revision;
            var holds = await PlainWrites.CommandAsync(KeysOf(survivor), writer =>
            {
                writer.Txn(new TxnShape(2, 1, 0));
                writer.Compare(new() { Key = key, Target = ComparisonTarget.CreateRevision, Number = created });
                writer.Compare(new() { Key = key, Target = ComparisonTarget.Lease, Number = Lease });
                writer.Put(new() { Key = "fenced"u8 });
            });
            Assert.True(((TxnOutcome)holds!).Succeeded);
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

    private static async Task<NodeMachine> LeaveStoppedSurvivorAsync(NodeWorld world, OperatorTools tools)
    {
        var survivor = tools.Members[0];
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
        return survivor;
    }

    private static bool IsValueFile(string name) => name.StartsWith("values-", StringComparison.Ordinal);

    private static (string Name, int At) PlaceOf(NodeMachine member, byte[] value)
    {
        var files = member.Disk[StoreName.Keys];
        return files.Names.Where(IsValueFile)
            .Select(name => (name, At: files.Snapshot(name).AsSpan().IndexOf(value))).Single(static f => f.At >= 0);
    }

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
