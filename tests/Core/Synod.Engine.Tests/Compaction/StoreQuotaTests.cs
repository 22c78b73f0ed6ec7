using System.Buffers;
using System.Text;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;

namespace Synod.Engine.Tests.Compaction;

/// <summary>A whole node at the quota of its store.</summary>
public sealed class StoreQuotaTests
{
    private const long Quota = 1 << 20;
    private const int ValueBytes = 50_000;

    private readonly WholeNode _node = new(options => options with { StoreBytesMax = Quota, Compaction = new() });

    public StoreQuotaTests() => _node.Begin();

    [Fact]
    public void History_is_compacted_before_any_write_is_refused()
    {
        for (var write = 0; write < 200; write++)
        {
            Assert.Null(Run(WholeNode.PutOf(ValueBytes)));
            Assert.InRange(_node.Node.State.Store.Size.UsedBytes, 0, Quota + (2 * ValueBytes));
        }
        Assert.Empty(_node.Node.State.Store.Alarms);
    }

    [Fact]
    public void Only_the_oldest_history_is_compacted()
    {
        for (var write = 0; write < 100; write++)
        {
            Assert.Null(Run(WholeNode.PutOf(ValueBytes)));
            var store = _node.Node.State.Store;
            Assert.True(store.CompactedRevision < 0 || store.HistoryBytes > Quota / 2, $"{store.HistoryBytes} bytes");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_versions_of_an_unread_answer_give_way_to_writes(bool isReleased)
    {
        var hold = _node.Node.State.Store.Holds.Take();
        _node.Turn();
        Assert.False(hold.IsRevoked);
        if (isReleased)
        {
            hold.Release();
            _node.Turn();
            Assert.True(hold.IsRevoked);
        }
        History_is_compacted_before_any_write_is_refused();
        Assert.True(hold.IsRevoked);
    }

    [Fact]
    public void Many_writes_at_once_wait_for_the_compaction_and_none_is_refused()
    {
        var writes = Enumerable.Range(0, 100).Select(_ => WholeNode.PutOf(ValueBytes)).ToList();
        foreach (var batch in writes.Chunk(10))
        {
            foreach (var write in batch)
            {
                _node.Node.Submit(write);
            }
            _node.Turn();
        }
        _node.RunUntil("all have ended", () => writes.TrueForAll(write => write.Ended.Count == 1));
        Assert.All(writes, write => Assert.Null(write.Ended.Failure));
    }

    [Fact]
    public void Keys_that_fill_the_quota_raise_an_alarm_that_ends_when_some_are_deleted()
    {
        Fill();
        _node.RunUntil("the alarm is raised", () => _node.Node.State.Store.Alarms.Count == 1);
        Assert.Equal(new Alarm(_node.Node.Members[0].PublicId, AlarmKind.NoSpace), _node.Node.State.Store.Alarms[0]);
        var read = new RecordedRead(linearizable: true);
        _node.Node.Submit(read);
        _node.RunUntil("a read ends", () => read.Ended.Count == 1);
        Assert.Null(read.Ended.Failure);
        Assert.Null(Run(DeleteOf("k0", "k5")));
        _node.RunUntil("the alarm has ended", () => _node.Node.State.Store.Alarms.Count == 0);
        Assert.Null(Run(WholeNode.PutOf(ValueBytes, "after")));
    }

    [Fact]
    public void After_everything_was_deleted_at_once_writes_are_taken_again()
    {
        Fill();
        Assert.Null(Run(DeleteOf("a", "z")));
        _node.RunUntil("the alarm has ended", () => _node.Node.State.Store.Alarms.Count == 0);
        for (var write = 0; write < 40; write++)
        {
            Assert.Null(Run(WholeNode.PutOf(ValueBytes, "again")));
        }
    }

    [Fact]
    public void An_alarm_that_was_disarmed_while_the_store_is_full_is_raised_again()
    {
        Fill();
        _node.RunUntil("the alarm is raised", () => _node.Node.State.Store.Alarms.Count == 1);
        Assert.Null(
            Run(Command(writer => writer.AlarmClear(new Alarm(_node.Node.Members[0].PublicId, AlarmKind.NoSpace)))));
        _node.RunUntil("it is raised again", () => _node.Node.State.Store.Alarms.Count == 1);
        Assert.Equal(Failure.NoSpace, Run(WholeNode.PutOf(ValueBytes, "more")));
    }

    private void Fill()
    {
        for (var key = 0; ; key++)
        {
            Assert.InRange(key, 0, (int)(Quota / ValueBytes) + 3);
            if (Run(WholeNode.PutOf(ValueBytes, $"k{key}")) is { } failure)
            {
                Assert.Equal(Failure.NoSpace, failure);
                return;
            }
        }
    }

    private Failure? Run(RecordedWrite write)
    {
        _node.Node.Submit(write);
        _node.RunUntil("the write ends", () => write.Ended.Count == 1);
        return write.Ended.Failure;
    }

    private static RecordedWrite DeleteOf(string from, string end) => Command(writer => writer.DeleteRange(
        new DeleteOperation { Key = Encoding.UTF8.GetBytes(from), RangeEnd = Encoding.UTF8.GetBytes(end) }));

    private static RecordedWrite Command(Action<CommandWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(bytes);
        writer.Begin();
        write(writer);
        return new RecordedWrite(bytes.WrittenSpan.ToArray());
    }
}
