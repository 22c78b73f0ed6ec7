using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Tests.Stores;

public sealed class StorePaceTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    private readonly StorePace _pace = new(stepMax: 4 * Step, stalledSync: TimeSpan.FromSeconds(3));
    private Instant _now = new(1_000_000_000);
    private ulong _durable;

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_write_that_does_not_end_is_a_stall_unless_an_error_explains_it(bool hasError, bool isStalled)
    {
        Wait(TimeSpan.FromSeconds(4), new StoreWork((1, 0), hasError));
        Assert.Equal(isStalled, _pace.Stalled == StalledPart.Disk);
        Wait(Step, new StoreWork((1, 1), HasError: false));
        Assert.Equal(StalledPart.None, _pace.Stalled);
    }

    [Fact]
    public void A_disk_that_takes_seconds_for_each_write_stays_stalled_between_them()
    {
        Write(1, TimeSpan.FromSeconds(4));
        Write(1, Step);
        Assert.Equal(StalledPart.Disk, _pace.Stalled);
    }

    [Fact]
    public void Only_most_of_the_recent_writes_make_a_disk_slow_and_they_are_forgotten()
    {
        Write(4, TimeSpan.FromSeconds(1));
        Write(9, Step);
        Assert.Equal(TimeSpan.Zero, _pace.WriteTime);
        Write(6, TimeSpan.FromSeconds(1));
        Assert.InRange(_pace.WriteTime.TotalSeconds, 0.9, 1);
        Wait(TimeSpan.FromMinutes(6), new StoreWork((_durable, _durable), HasError: false));
        Assert.Equal(TimeSpan.Zero, _pace.WriteTime);
    }

    private void Write(int count, TimeSpan each)
    {
        for (var i = 0; i < count; i++, _durable++)
        {
            Wait(each, new StoreWork((_durable + 5, _durable), HasError: false));
        }
    }

    private void Wait(TimeSpan time, StoreWork work)
    {
        for (var end = _now + time; _now < end;)
        {
            _pace.Take(_now += Step, work);
        }
    }
}
