using System.Buffers;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Tests;

public sealed class LeaseTableTests
{
    private readonly LeaseTable _table = new(new VersionTable());

    [Fact]
    public void The_first_lease_is_always_the_one_that_is_due_first()
    {
        var (random, dues) = (new Random(1), new Dictionary<long, ulong>());
        for (var step = 0; step < 3000; step++)
        {
            var id = random.Next(1, 60);
            if (random.Next(3) == 0 && dues.Remove(id))
            {
                _table.Remove(_table.Find(id));
            }
            else
            {
                if (!dues.ContainsKey(id))
                {
                    _table.Add(id, 10, Slot.Zero);
                }
                _table[_table.Find(id)].NextDue = dues[id] = (ulong)random.Next(20);
                _table.Moved(_table.Find(id));
            }

            var first = dues.OrderBy(static due => (due.Value, due.Key)).FirstOrDefault().Key;
            Assert.Equal((dues.Count, _table.Find(first)), (_table.Count, _table.First));
        }
    }

    [Fact]
    public void A_snapshot_has_all_replicated_fields_and_a_cut_one_is_refused()
    {
        _table.Add(7, 10, new Slot(5), checkpoint: 3);
        var (bytes, read) = (new ArrayBufferWriter<byte>(), new LeaseTable(new VersionTable()));
        _table.WriteTo(bytes);

        Assert.False(read.ReadFrom(bytes.WrittenSpan[..^1]));
        Assert.True(read.ReadFrom(bytes.WrittenSpan));

        var lease = read[read.Find(7)];
        Assert.Equal((10, new Slot(5), 3UL), (lease.TtlSeconds, lease.GrantedIn, lease.Checkpoint));
    }

    [Theory]
    [InlineData(8, LeaseLimits.TtlSecondsMin, 0, true)]
    [InlineData(8, LeaseLimits.TtlSecondsMax, 0, true)]
    [InlineData(0, 10, 0, false)]
    [InlineData(7, 10, 0, false)]
    [InlineData(8, LeaseLimits.TtlSecondsMin - 1, 0, false)]
    [InlineData(8, LeaseLimits.TtlSecondsMax + 1, 0, false)]
    [InlineData(8, 10, 1, false)]
    public void An_impossible_lease_in_a_snapshot_is_refused(long id, long ttlSeconds, long aboveFullTime, bool isRead)
    {
        _table.Add(7, 10, Slot.Zero);
        long[] fields = [id, ttlSeconds, (long)LeaseSchedule.FullTime(ttlSeconds) + aboveFullTime, 5];

        Assert.Equal(isRead, _table.ReadFrom([.. fields.SelectMany(BitConverter.GetBytes)]));
    }

    [Fact]
    public void A_forgotten_leader_leaves_no_checkpoint()
    {
        _table.Leader = Lead.BallotOf(1);
        _table.Add(7, 10, Slot.Zero, checkpoint: 3);

        _table.ForgetLeader();
        _table.Schedule.Restart();

        Assert.Equal((Ballot.None, 10), (_table.Leader, _table.Schedule.Find(7).SecondsLeft(TimeSpan.Zero)));
    }

    [Fact]
    public void The_margin_of_a_long_lease_covers_the_drift_of_clocks() =>
        Assert.Equal(1026_000_000UL, LeaseSchedule.FullTime(1024));

    [Theory]
    [InlineData(6, 0, 0, LeaseLimits.LeasesPerCommandMax)]
    [InlineData(12, 0, LeaseLimits.LeasesPerCommandMax, 0)]
    [InlineData(12, LeaseLimits.ExpiredKeysPerCommandMax / 2, 2, 0)]
    public void One_command_gets_limited_leases_and_keys(ulong seconds, int weight, int ended, int recorded)
    {
        for (var id = 1; id <= LeaseLimits.LeasesPerCommandMax + 1; id++)
        {
            _table.Add(id, 10, Slot.Zero);
            _table[_table.Find(id)].Weight = weight;
        }
        var (ends, checkpoints) = (new List<long>(), new List<LeaseTimeLeft>());

        _table.Schedule.Advance(seconds * 1_000_000);
        _table.Schedule.TakeDue(ends, checkpoints);

        Assert.Equal((ended, recorded), (ends.Count, checkpoints.Count));
    }

    [Fact]
    public void A_member_that_has_caught_up_gets_the_recorded_times_again_and_no_others()
    {
        _table.Add(7, 10, Slot.Zero, checkpoint: 3);
        _table.Add(8, 10, Slot.Zero);
        List<LeaseTimeLeft> checkpoints = [];

        _table.Schedule.RecordSoon(all: false);
        _table.Schedule.TakeDue([], checkpoints);

        Assert.Equal([new LeaseTimeLeft(7, LeaseSchedule.FullTime(10))], checkpoints);
    }

    /// <summary>Its end can be proposed at this moment.</summary>
    [Fact]
    public void A_lease_is_not_renewed_at_its_deadline()
    {
        _table.Add(7, 10, Slot.Zero);

        _table.Schedule.Advance(LeaseSchedule.FullTime(10));

        Assert.Equal(LeaseState.Pending, _table.Schedule.Renew(7).State);
    }
}
