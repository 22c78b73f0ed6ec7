using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.KeyValue.Watches;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.Engine.Tests.Values;

/// <summary>A store keeps the key, the length and the checksum of a value that it has given up.</summary>
public sealed class LostValueTests
{
    private static readonly byte[] Value = "the only copy"u8.ToArray();

    private readonly KeySpace _space = new();
    private readonly OrderedStore _store;

    public LostValueTests()
    {
        _store = Filled(new OrderedStore(_space));
        _space.Values.SetLost(_space.FindNow("b"u8), Value.Length, Crc32C.Of(Value));
    }

    [Fact]
    public void Only_a_range_that_needs_the_value_fails()
    {
        Assert.Throws<DamagedValueException>(() => Read(_store, end: "d"));
        Assert.Single(Read(_store, end: "b"));
        Assert.Equal(3, Read(_store, end: "d", keysOnly: true).Count);
    }

    [Fact]
    public void The_key_is_named_until_it_is_replaced_and_its_history_until_a_compaction()
    {
        Assert.Equal("b", Assert.Single(_store.KeysWithoutValue()).KeyText);

        Filled(_store);
        Assert.Empty(_store.KeysWithoutValue());
        Assert.Equal(3, Read(_store, end: "d").Count);
        Assert.Equal(1, _store.MissingValues);

        _store.Apply(Slot.Zero, CommandWriter.Compaction(_store.CurrentRevision), wantOutcome: false);
        _store.Reclaim(100);
        Assert.Equal(0, _store.MissingValues);
    }

    [Fact]
    public void A_snapshot_keeps_the_loss_and_replaces_no_sound_copy()
    {
        var empty = Install(new OrderedStore());
        var sound = Install(Filled(new OrderedStore()));

        Assert.Equal("b", Assert.Single(empty.KeysWithoutValue()).KeyText);
        Assert.Throws<DamagedValueException>(() => Read(empty, end: "d"));
        Assert.Equal(Value, Read(sound, end: "d")[1].Value.ToArray());
    }

    [Fact]
    public void A_watch_is_told_that_the_value_is_lost()
    {
        var key = FiledNode.Key(0);
        _store.Apply(Slot.Zero, CommandWriter.Create(w => w.Put(new() { Key = key, Value = Value })), false);
        _space.Values.SetLost(_space.FindNow(key), Value.Length, Crc32C.Of(Value));
        var hub = new WatchHub(new WatchLimits(), _store);
        var watcher = new ValueWatcher(new RecordingStream(), 1);

        hub.Add(watcher, _store);
        hub.Turn(_store, default);

        Assert.Equal(WatchEnding.ValueLost, watcher.Ended);
    }

    private static OrderedStore Filled(OrderedStore store)
    {
        foreach (var key in "abc")
        {
            var put = CommandWriter.Create(writer => writer.Put(new() { Key = [(byte)key], Value = Value }));
            store.Apply(Slot.Zero, put, wantOutcome: false);
        }
        return store;
    }

    private static IReadOnlyList<StoredKeyValue> Read(OrderedStore store, string end, bool keysOnly = false)
    {
        var outcome = (TxnOutcome)store.ReadTransaction(CommandWriter.Create(writer =>
        {
            writer.Txn(new TxnShape(0, 1, 0));
            writer.Range(new RangeQuery { Key = "a"u8, RangeEnd = [(byte)end[0]], KeysOnly = keysOnly });
        }));
        return ((RangeOutcome)outcome.Responses[0]).KeyValues;
    }

    private OrderedStore Install(IStateMachine present)
    {
        var builder = present.BuildFromSnapshot(_store.FormatVersion)!;
        var cursor = _store.OpenCursor();
        for (var hasMore = true; hasMore;)
        {
            var slice = new ByteWriter();
            hasMore = cursor.WriteSlice(slice, 1000);
            Assert.Null(builder.Take(slice.Memory));
        }
        cursor.Close();
        return (OrderedStore)builder.Finish()!;
    }
}
