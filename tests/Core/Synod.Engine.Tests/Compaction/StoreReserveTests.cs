using System.Buffers;
using System.Text;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Compaction;
using Synod.Paxos;

namespace Synod.Engine.Tests.Compaction;

[Trait("Category", "Slow")]
public sealed class StoreReserveTests
{
    private const long Lease = 0x1234567890abcdef;
    private const int ValueBytes = 15_000;

    private WholeNode _node = null!;

    private OrderedStore Store => _node.Node.State.Store;

    [Theory]
    [InlineData("job/1234567890abcdef", true)]
    [InlineData("job/1234567890abcdef-7r", true)]
    [InlineData("cache/fedcba0987654321", false)]
    [InlineData("job/1234567890abcdef/data", false)]
    public void Only_the_keys_of_locks_use_the_reserve(string key, bool isTaken)
    {
        Fill(1 << 20);
        Assert.Equal(isTaken ? null : Failure.NoSpace, Put(key));
        Assert.Equal(isTaken, Store.Contains(Encoding.UTF8.GetBytes(key)));
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(80 << 20)]
    public void The_reserve_lies_above_all_data_and_returns_after_it_was_used_up(long quota)
    {
        Fill(quota);
        var before = Store.Size.TotalUsedBytes;
        for (var number = 0; Put($"{number}/{Lease:x}") is null; number++)
        {
            Assert.InRange(number, 0, StoreReserve.BytesMax / ValueBytes);
        }
        Assert.InRange(Store.Size.TotalUsedBytes - before - StoreReserve.BytesMax, 0, 2 * ValueBytes);
        _node.RunUntil("the alarm is raised", () => Store.RaisedAlarms.Count == 1);

        Assert.Null(Run(static writer => writer.LeaseRevoke(Lease)));
        _node.RunUntil("the alarm is cleared", () => Store.RaisedAlarms.Count == 0);
        Assert.Equal(Failure.NoSpace, Run(WholeNode.PutOf(900_000, "data")));
        Assert.Null(Run(static writer => writer.LeaseGrant(new(Lease, 3600))));
        for (var number = 0; number < 10; number++)
        {
            Assert.Null(Put($"{number}/{Lease:x}"));
        }
        Assert.InRange(Store.Size.TotalUsedBytes - before, 0, StoreReserve.BytesMax / 2);
    }

    [Fact]
    public void The_history_of_locks_does_not_use_up_the_reserve_of_a_large_store()
    {
        Fill(80 << 20);
        for (var use = 0; use < 2 * StoreReserve.BytesMax / ValueBytes; use++)
        {
            Assert.Null(Put($"job/{Lease:x}"));
        }
        Assert.Empty(Store.RaisedAlarms);
        Assert.Equal(Failure.NoSpace, Put("data"));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public void The_alarm_stops_members_that_take_no_report(int dataAtSeconds, bool needsAlarm)
    {
        var reserve = new StoreReserve();
        var start = default(Instant);
        reserve.Turn(start, CommandRoom.None, 1);
        reserve.BeforeCommand(WholeNode.PutOf(1).Command.Span);
        reserve.Turn(start + TimeSpan.FromSeconds(dataAtSeconds), CommandRoom.None, 1 << 30);
        Assert.Equal(needsAlarm, reserve.NeedsAlarm);

        reserve.Turn(start + TimeSpan.FromSeconds(9), CommandRoom.None, 1 << 30);
        Assert.False(reserve.NeedsAlarm);
        Assert.True(reserve.IsOpen);
    }

    private void Fill(long quota)
    {
        _node = new(options => options with { StoreBytesMax = quota, Compaction = new() });
        _node.Begin();
        for (var key = 0; Run(WholeNode.PutOf(900_000, $"k{key}")) is null; key++)
        {
            Assert.InRange(key, 0, 100);
        }
        Assert.Null(Run(static writer => writer.LeaseGrant(new(Lease, 3600))));
    }

    private Failure? Put(string key) => Run(writer => writer.Put(
        new PutOperation { Key = Encoding.UTF8.GetBytes(key), Value = new byte[ValueBytes], Lease = Lease }));

    private Failure? Run(Action<CommandWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(bytes);
        writer.Begin();
        write(writer);
        return Run(new RecordedWrite(bytes.WrittenSpan.ToArray()));
    }

    private Failure? Run(RecordedWrite write)
    {
        _node.Node.Submit(write);
        _node.RunUntil("the write ends", () => write.Ended.Count == 1);
        return write.Ended.Failure;
    }
}
