using System.Text;
using Synod.Contracts;
using Synod.Coordination;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using static System.StringComparison;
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
    [InlineData("compared later")]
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
            if (how == "compared later")
            {
                await BackUpAsync(tools, survivor);
            }
            if (how.StartsWith("compared", Ordinal))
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
            await BackUpAsync(tools, survivor);

            Assert.Contains("the value of the key fragile at revision", log.ToString());
            await survivor.TerminateAsync();
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            var added = await tools.AddAsync();
            await tools.ReadyAsync(added);
            var store = added.Process!.Keys.Node.State.Store;
            Assert.True(store.Contains("sound"u8) && store.Contains("last"u8) && store.Contains("fragile"u8));
            await world.Routines.DelayAsync(3000);
            var isNamed = added.Process!.Life.Checkup.Findings.Any(
                static finding => finding.Check == "value_lost" && finding.Problem.Contains("fragile", Ordinal));
            // A comparison brings the value into the journal, where a later search can find it.
            Assert.True(isNamed || (how.StartsWith("compared", Ordinal) && store.MissingValues == 0));
        });

    [Fact]
    public void A_value_comes_back_from_a_segment_that_no_start_replays() =>
        Run(SeedWithValueFiles, [], static async (world, tools) =>
        {
            var survivor = await LeaveStoppedSurvivorAsync(world, tools, losesJournal: false);
            var (name, at) = PlaceOf(survivor, Fragile);
            survivor.Disk[StoreName.Keys].Rot(name, at, bits: 1);
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);

            await BackUpAsync(tools, survivor);

            var store = survivor.Process!.Keys.Node.State.Store;
            Assert.True(store.Contains("fragile"u8));
            Assert.Equal(0, store.MissingValues);
        });

    /// <summary>In the log, such a write would hold up all later ones.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_that_needs_the_bytes_of_a_damaged_value_is_refused(bool keepsValue) =>
        Run(SeedWithValueFiles, [], async (world, tools) =>
        {
            var survivor = await LeaveStoppedSurvivorAsync(world, tools);
            var (name, at) = PlaceOf(survivor, Fragile);
            survivor.Disk[StoreName.Keys].Rot(name, at, bits: 1);
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            var command = CommandWriter.Create(writer =>
            {
                writer.Txn(new TxnShape(1, 1, 0));
                var target = keepsValue ? ComparisonTarget.Version : ComparisonTarget.Value;
                writer.Compare(new() { Key = "fragile"u8, Target = target, Result = ComparisonResult.Greater });
                writer.Put(new() { Key = "fragile"u8, KeepValue = keepsValue });
            });

            foreach (var expected in new[] { Failure.ValueDamaged, Failure.ValueLost })
            {
                var write = new RefusedWrite(command);
                survivor.Process!.Keys.Service.Submit(write);
                await world.Routines.DelayAsync(3000);
                Assert.Equal(expected, write.Failure);
            }
            Assert.True(await PlainWrites.WriteAsync(KeysOf(survivor), "fragile", Fragile));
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
            await BackUpAsync(tools, survivor);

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

    private static async Task<NodeMachine> LeaveStoppedSurvivorAsync(
        NodeWorld world, OperatorTools tools, bool losesJournal = true)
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
        if (losesJournal)
        {
            var backup = await survivor.Process!.CallAsync(ClusterChanges.BackUpAsync);
            survivor.Stop();
            world.Options.Founders = 1;
            await tools.FoundAsync(founder => new OfflineTool(founder).Restore(backup!));
        }
        Assert.Equal(!losesJournal, IsInJournal(survivor));
        await survivor.TerminateAsync();
        return survivor;
    }

    private static Task BackUpAsync(OperatorTools tools, NodeMachine member) => tools.RetryAsync(
        "no backup", async () => await member.Process!.CallAsync(ClusterChanges.BackUpAsync) is not null);

    private static bool IsInJournal(NodeMachine member)
    {
        var files = member.Disk[StoreName.Keys];
        return files.Names.Any(
            name => name.StartsWith("journal-0", Ordinal) && files.Snapshot(name).AsSpan().IndexOf(Fragile) >= 0);
    }

    private static bool IsValueFile(string name) => name.StartsWith("values-", StringComparison.Ordinal);

    private static (string Name, int At) PlaceOf(NodeMachine member, byte[] value)
    {
        var files = member.Disk[StoreName.Keys];
        return files.Names.Where(IsValueFile)
            .Select(name => (name, At: files.Snapshot(name).AsSpan().IndexOf(value))).Single(static f => f.At >= 0);
    }

    private static byte[] ValueOf(string key) => Encoding.ASCII.GetBytes($"the long value of the key {key}, in a file");

    private static StoreAt KeysOf(NodeMachine member) => member.Process!.Find(StoreName.Keys)!;

    private sealed class RefusedWrite(byte[] command) : WriteRequest(command)
    {
        public Failure? Failure { get; private set; }

        public override void Applied(Outcome outcome, OrderedStore store) => Assert.Fail("The write has run.");

        public override void Fail(Failure failure) => Failure = failure;
    }
}
