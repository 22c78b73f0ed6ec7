using System.Text;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Storage.Tests;

public class DataDirectoryTests
{
    private static readonly string[] s_files = ["identity", "identity-copy"];

    private static readonly DirectoryRecord s_record = new(
        new DataIdentity(0x1234), 0xABCD, new NodeId(2), "n 2", true, true,
        [new MemberIdentity(new NodeId(1), new DataIdentity(5)),
            new MemberIdentity(new NodeId(2), new DataIdentity(0x1234))]);

    private static SimulatedMedium Saved(params DirectoryRecord[] records)
    {
        var medium = World.NewMedium();
        var directory = new DataDirectory(medium.Open());
        foreach (var record in records)
        {
            directory.Save(record, () => { });
        }
        return medium;
    }

    private static void AssertSame(DirectoryRecord expected, DirectoryRecord? actual)
    {
        Assert.NotNull(actual);
        Assert.Equal(expected.Members, actual.Members);
        Assert.Equal(expected.MemberList.ToArray(), actual.MemberList.ToArray());
        Assert.Equal(expected with { Members = actual.Members, MemberList = actual.MemberList }, actual);
    }

    [Checklist("12")]
    [Fact]
    public void An_empty_directory_is_fresh_and_one_with_a_journal_and_no_identity_is_not()
    {
        Assert.Null(new DataDirectory(World.NewMedium().Open()).Record);
        var medium = World.NewMedium();
        World.Opened(medium);
        var e = Assert.Throws<DirectoryRefusedException>(() => new DataDirectory(medium.Open()));
        Assert.Contains("identity", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void What_was_saved_is_read_back()
    {
        var medium = Saved(DirectoryRecord.Fresh(new DataIdentity(0x1234), 0xABCD, new NodeId(2), "n 2"), s_record);
        medium.LosePower();
        AssertSame(s_record, new DataDirectory(medium.Open()).Record);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    public void An_earlier_format_becomes_format_8_at_the_start_and_a_crash_meanwhile_loses_nothing(int format)
    {
        var record = format < 4 ? s_record : s_record with { Incarnation = 3, MemberList = new byte[] { 1, 2, 3 } };
        for (var completed = 0; completed <= 2; completed++)
        {
            var medium = WithFormat(format, record);
            var disk = medium.Open();
            disk.CompletesByHand = true;
            var interrupted = new DataDirectory(disk);
            interrupted.BeginSave(interrupted.Record!);
            for (var i = 0; i < completed; i++)
            {
                Assert.True(disk.CompleteOne());
                interrupted.Turn();
            }
            medium.LosePower();

            new DataDirectory(medium.Open()).Repair(() => { });

            medium.LosePower();
            AssertSame(record, new DataDirectory(medium.Open()).Record);
            Assert.All(s_files, name => Assert.Contains("format 8\n", TextOf(medium, name), StringComparison.Ordinal));
        }
    }

    /// <summary>The journal could otherwise get records that a release of that format misreads.</summary>
    [Fact]
    public void A_full_disk_keeps_an_earlier_format_and_refuses_the_start()
    {
        var medium = WithFormat(4, s_record);
        var disk = medium.Open();
        disk.FaultOf = static _ => DiskFault.NoSpace;

        var refusal = Assert.Throws<DirectoryRefusedException>(() => new DataDirectory(disk).Repair(() => { }));

        Assert.False(refusal.IsDamage);
        Assert.All(s_files, name => Assert.Contains("format 4\n", TextOf(medium, name), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(8)]
    [InlineData(9)]
    public void A_present_format_stays(int format)
    {
        var directory = new DataDirectory(WithFormat(format, s_record).Open());
        Assert.Equal((format, false), (directory.Record!.Format, directory.NeedsRepair));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public void Another_format_is_refused_as_such(int format) => Assert.Contains(
        "does not know", Refusal(() => _ = new DataDirectory(WithFormat(format, s_record).Open())),
        StringComparison.Ordinal);

    private static string TextOf(SimulatedMedium medium, string name) => Encoding.UTF8.GetString(medium.Snapshot(name));

    /// <summary>A medium with an identity that states another format.</summary>
    private static SimulatedMedium WithFormat(int format, DirectoryRecord record)
    {
        var medium = Saved(record);
        var disk = medium.Open();
        foreach (var name in s_files)
        {
            var text = TextOf(medium, name);
            var body = text[..text.LastIndexOf(format < 4 ? "incarnation" : "checksum", StringComparison.Ordinal)]
                .Replace("format 8", $"format {format}", StringComparison.Ordinal);
            var bytes = Encoding.UTF8.GetBytes($"{body}checksum {Crc32C.Of(Encoding.UTF8.GetBytes(body)):x8}\n");
            disk.Submit(new DiskRequest(1, DiskOperation.ReplaceWhole, name, 0, bytes, 0));
            Assert.True(disk.TryTakeCompletion(out var completion) && completion.Error is null);
        }
        return medium;
    }

    [Checklist("39")]
    [Fact]
    public void A_directory_of_another_cluster_or_member_is_refused()
    {
        var directory = new DataDirectory(Saved(s_record).Open());
        directory.Expect(0xABCD, new NodeId(2), "n 2");
        void Refused(string word, ulong cluster, uint node, string name) => Assert.Contains(
            word, Refusal(() => directory.Expect(cluster, new NodeId(node), name)), StringComparison.Ordinal);
        Refused("cluster", 0xABCE, 2, "n 2");
        Refused("member n2", 0xABCD, 3, "n 2");
        Refused("\"n 3\"", 0xABCD, 2, "n 3");
    }

    [Fact]
    public void An_identity_once_drawn_does_not_change()
    {
        var directory = new DataDirectory(Saved(s_record).Open());
        Assert.Throws<InvariantViolatedException>(
            () => directory.BeginSave(s_record with { Identity = new DataIdentity(9) }));
    }

    [Checklist("P5")]
    [Fact]
    public void A_damaged_copy_does_no_harm_and_is_repaired()
    {
        foreach (var name in s_files)
        {
            var length = Saved(s_record).Snapshot(name).Length;
            for (var offset = 0; offset < length; offset++)
            {
                var medium = Saved(s_record with { Active = false }, s_record);
                medium.Rot(name, offset, 0x01);
                var directory = new DataDirectory(medium.Open());
                AssertSame(s_record, directory.Record);
                Assert.True(directory.NeedsRepair);
                directory.Save(s_record, () => { });
                Assert.False(new DataDirectory(medium.Open()).NeedsRepair);
            }
        }
    }

    [Fact]
    public void Damage_to_both_copies_is_refused()
    {
        var medium = Saved(s_record);
        medium.Rot("identity", 30, 1);
        medium.Rot("identity-copy", 40, 1);
        Assert.Contains("both", Refusal(() => _ = new DataDirectory(medium.Open())), StringComparison.Ordinal);
    }

    [Checklist("P5")]
    [Fact]
    public void After_a_crash_at_any_write_of_a_save_the_old_or_the_new_record_is_there()
    {
        var old = s_record with { Active = false };
        for (var completed = 0; completed <= 2; completed++)
        {
            var medium = Saved(old);
            var disk = medium.Open();
            disk.CompletesByHand = true;
            var directory = new DataDirectory(disk);
            directory.BeginSave(s_record);
            for (var i = 0; i < completed; i++)
            {
                Assert.True(disk.CompleteOne());
                Assert.Equal(i == 1, directory.Turn());
            }
            medium.LosePower();
            var again = new DataDirectory(medium.Open());
            AssertSame(completed == 0 ? old : s_record, again.Record);
            Assert.Equal(completed == 1, again.NeedsRepair);
        }
    }

    [Checklist("10")]
    [Fact]
    public void A_failed_save_is_not_reported_as_complete()
    {
        var disk = Saved().Open();
        var directory = new DataDirectory(disk);
        disk.FaultOf = static request => request.Name == "identity-copy" ? DiskFault.NoSpace : DiskFault.None;
        directory.BeginSave(s_record);
        Assert.True(directory.Turn());
        Assert.NotNull(directory.Fault);
        Assert.Null(directory.Record);
        Assert.Throws<InvariantViolatedException>(() => directory.BeginSave(s_record));
    }

    private static string Refusal(Action action)
    {
        var e = Assert.Throws<DirectoryRefusedException>(action);
        Assert.DoesNotContain('\n', e.Message);
        return e.Message;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_full_disk_delays_the_repair_of_a_copy_only_if_the_node_could_vote_with_it(bool wasActive)
    {
        var medium = Saved(s_record with { Active = wasActive });
        var disk = medium.Open();
        disk.FaultOf = static request => request.Name == "identity-copy" ? DiskFault.NoSpace : DiskFault.None;
        Refusal(() => new DataDirectory(disk).Save(s_record, () => { }));
        var directory = new DataDirectory(disk);

        var refusal = Record.Exception(() => directory.Repair(() => { }));

        Assert.Equal(wasActive, refusal is null && directory.Fault is null);
        Assert.True(directory.NeedsRepair);
    }
}
