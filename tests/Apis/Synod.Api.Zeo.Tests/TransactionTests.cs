using System.Globalization;
using System.IO.Compression;
using Synod.Objects;

namespace Synod.Api.Zeo.Tests;

#pragma warning disable CA1001 // xUnit calls DisposeAsync.
public sealed class TransactionTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const ulong Newest = long.MaxValue;
    private const string KeepingDatabase = "t2";

    // A server for each test, because a pack depends on the records of the other databases.
    private readonly ServerUnderTest _server = new()
    {
        Databases = 2,
        Create = static name => new Databases.ZeoDatabase(name) { RemovesUnreachable = name != KeepingDatabase },
    };

    private string _name = null!;
    private TestClient _one = null!;
    private TestClient _other = null!;

    public async ValueTask InitializeAsync()
    {
        await _server.InitializeAsync();
        _name = _server.NewDatabase();
        (_one, _other) = (new TestClient(_server, _name), new TestClient(_server, _name));
    }

    public ValueTask DisposeAsync()
    {
        _one.Dispose();
        _other.Dispose();
        return _server.DisposeAsync();
    }

    [Fact]
    public void Others_hear_of_a_commit_and_then_read_it()
    {
        var tid = _one.Commit(7, (0, 0, "root"), (1, 0, "a"));
        Assert.Equal($"invalidateTransaction[#{tid}, [#0, #1]]", _other.NextPush());
        Assert.Equal($"['a', #{tid}, nil]", _other.Ask("loadBefore", 1UL, tid + 1));
        Assert.Equal("nil", _other.Ask("loadBefore", 1UL, tid));
        Assert.Equal("info[{length: 2, size: 5}]", _one.NextPush());
        var second = _other.Commit(7, (1, tid, "b"));
        Assert.Equal($"['a', #{tid}, #{second}]", _one.Ask("loadBefore", 1UL, second));
        Assert.Equal($"#{second}", _one.Ask("getTid", 1UL));
        Assert.Equal("'a'", _one.Ask("loadSerial", 1UL, tid));
        Assert.Equal($"[#{second}, [#1]]", _one.Ask("getInvalidations", tid));
    }

    [Fact]
    public void The_answer_of_a_vote_that_has_waited_comes_after_the_commit_for_which_it_has_waited()
    {
        _one.Store(1, (5, 0, "a"));
        Assert.Equal("[]", _one.Ask("vote", 1));
        _other.Store(1, (5, 0, "b"));
        _other.Call("vote", 1);
        var tid = TestClient.IdOf(_one.Ask("tpc_finish", 1));
        Assert.Equal($"invalidateTransaction[#{tid}, [#5]]", _other.NextPush());
        Assert.Equal($"[{{oid: #5, serials: [#{tid}, #0], data: 'b'}}]", _other.Answer());

        // The client merges and votes again. Meanwhile no other client can write the object.
        _one.Store(2, (5, tid, "c"));
        _one.Call("vote", 2);
        _other.Tell("storea", 5UL, tid, TestClient.Bytes("a+b"), 1);
        Assert.Equal("[]", _other.Ask("vote", 1));
        var merged = TestClient.IdOf(_other.Ask("tpc_finish", 1));
        Assert.Contains($"serials: [#{merged}, #{tid}]", _one.Answer(), StringComparison.Ordinal);
        Assert.Equal("nil", _one.Ask("tpc_abort", 2));
    }

    [Fact]
    public void A_transaction_without_a_successful_vote_is_not_committed()
    {
        _one.Store(1, (5, 0, "a"));
        Assert.StartsWith("error [ZODB.POSException.StorageTransactionError", _one.Ask("tpc_finish", 1), StringComparison.Ordinal);
        Assert.Equal("nil", _one.Ask("tpc_abort", 1));
        Assert.StartsWith("error [ZODB.POSException.StorageTransactionError", _one.Ask("vote", 1), StringComparison.Ordinal);
        Assert.StartsWith("error [ZODB.POSException.POSKeyError", _one.Ask("loadBefore", 5UL, Newest), StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_that_disappears_frees_its_locks()
    {
        using (var dying = new TestClient(_server, _name))
        {
            dying.Store(1, (5, 0, "a"));
            Assert.Equal("[]", dying.Ask("vote", 1));
            _one.Store(1, (5, 0, "b"));
            _one.Call("vote", 1);
        }
        Assert.Equal("[]", _one.Answer());
    }

    [Fact]
    public void A_read_that_is_no_longer_current_prevents_the_commit()
    {
        var tid = _one.Commit(1, (5, 0, "a"), (6, 0, "a"));
        var second = _one.Commit(2, (5, tid, "b"));
        _other.Store(1, (6, tid, "c"));
        _other.Tell("checkCurrentSerialInTransaction", 5UL, tid, 1);
        Assert.Equal(
            $"error [ZODB.POSException.ReadConflictError, {{message: nil, oid: #5, serials: [#{second}, #{tid}]}}]",
            _other.Ask("vote", 1));
        Assert.Equal("nil", _other.Ask("tpc_abort", 1));
    }

    [Fact]
    public void New_numbers_are_never_given_twice()
    {
        var numbers = new[] { _one, _other, _one }.SelectMany(static client => client.Ask("new_oids").Trim('[', ']').Split(", "));
        Assert.Equal(300, numbers.Distinct().Count(static number => number != "#0"));
    }

    [Claim("35")]
    [Fact]
    public void A_transaction_is_listed_and_undone()
    {
        var tid = _one.Commit(1, (5, 0, "a"));
        _one.Commit(2, (5, tid, "b"));
        var log = _one.Ask("undoLog", 0, 10);
        Assert.Equal(2, log.Split("user_name: 'me', description: 'test', size: 1").Length - 1);
        var id = log.Split("id: '")[1].Split('\'')[0];
        _one.Tell("tpc_begin", 3, TestClient.Bytes(""), TestClient.Bytes("undo"), new Dictionary<string, string>(), null, " ");
        _one.Tell("undoa", TestClient.Bytes(id), 3);
        Assert.Equal("[#5]", _one.Ask("vote", 3));
        _one.Ask("tpc_finish", 3);
        Assert.StartsWith("['a', ", _one.Ask("loadBefore", 5UL, Newest), StringComparison.Ordinal);
        Assert.Equal(3, _one.Ask("history", 5UL, 10).Split("tid: ").Length - 1);
    }

    [Fact]
    public void Blobs_are_stored_in_chunks_and_sent_in_order()
    {
        _one.Store(1, (5, 0, "blob"));
        _one.Tell("storeBlobStart");
        _one.Tell("storeBlobChunk", TestClient.Bytes("first "));
        _one.Tell("storeBlobChunk", TestClient.Bytes("second"));
        _one.Tell("storeBlobEnd", 5UL, 0UL, TestClient.Bytes("blob"), 1);
        Assert.Equal("[]", _one.Ask("vote", 1));
        var tid = TestClient.IdOf(_one.Ask("tpc_finish", 1));
        _other.NextPush();
        Assert.Equal("nil", _other.Ask("sendBlob", 5UL, tid));
        Assert.Equal($"receiveBlobStart[#5, #{tid}]", _other.NextPush());
        Assert.Equal($"receiveBlobChunk[#5, #{tid}, 'first ']", _other.NextPush());
        Assert.Equal($"receiveBlobChunk[#5, #{tid}, 'second']", _other.NextPush());
        Assert.Equal($"receiveBlobStop[#5, #{tid}]", _other.NextPush());
    }

    [Fact]
    public void All_transactions_can_be_copied()
    {
        var first = _one.Commit(1, (0, 0, "a"), (5, 0, "b"));
        var second = _one.Commit(2, (5, first, "c"));
        Assert.Equal("0", _one.Ask("iterator_start", null, null));
        Assert.Equal($"[#{first},  , 'me', 'test', {{}}]", _one.Ask("iterator_next", 0));
        Assert.Equal("1", _one.Ask("iterator_record_start", 0, first));
        Assert.Equal($"[#0, #{first}, 'a', nil]", _one.Ask("iterator_record_next", 1));
        Assert.Equal($"[#5, #{first}, 'b', nil]", _one.Ask("iterator_record_next", 1));
        Assert.Equal("nil", _one.Ask("iterator_record_next", 1));
        Assert.StartsWith($"[#{second}", _one.Ask("iterator_next", 0), StringComparison.Ordinal);
        Assert.Equal("nil", _one.Ask("iterator_next", 0));
        Assert.StartsWith("error [builtins.KeyError", _one.Ask("iterator_next", 0), StringComparison.Ordinal);
        Assert.Equal($"[#0, #{first}, 'a', #5]", _one.Ask("record_iternext", (object?)null));
        _one.Commit(3, (0, first, "N.N.")); // Two pickles without references.
        var now = (DateTime.UtcNow.AddSeconds(1) - DateTime.UnixEpoch).TotalSeconds.ToString(CultureInfo.InvariantCulture);
        Assert.Equal("nil", _one.Ask("pack", double.Parse(now, CultureInfo.InvariantCulture), true));
        Assert.StartsWith("error", _one.Ask("loadBefore", 5UL, Newest), StringComparison.Ordinal); // The root does not refer to it.
    }

    /// <summary>A slow second database in the same transaction can cause the pause.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_pause_before_the_vote_loses_nothing()
    {
        _one.Store(1, (5, 0, "blob"));
        _one.Tell("storeBlobStart");
        _one.Tell("storeBlobChunk", TestClient.Bytes("content"));
        // By then, the node would have ended the transaction if it counted as abandoned.
        await Task.Delay(new TransactionLimits().AbandonedAfter + TimeSpan.FromSeconds(2));
        _one.Tell("storeBlobEnd", 5UL, 0UL, TestClient.Bytes("blob"), 1);
        Assert.Equal("[]", _one.Ask("vote", 1));
        var tid = TestClient.IdOf(_one.Ask("tpc_finish", 1));
        Assert.Equal("nil", _other.Ask("sendBlob", 5UL, tid));
        _other.NextPush(); // The invalidation.
        _other.NextPush();
        Assert.Equal($"receiveBlobChunk[#5, #{tid}, 'content']", _other.NextPush());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Many_clients_vote_at_the_same_time()
    {
        await Task.WhenAll(Enumerable.Range(0, 40).Select(number => Task.Factory.StartNew(() =>
        {
            using var client = new TestClient(_server, _name);
            var (oid, seen) = ((ulong)number + 100, 0UL);
            for (var i = 0; i < 20; i++)
            {
                seen = client.Commit(i, (oid, seen, $"{i}"));
            }
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        Assert.Equal("[]", _other.Ask("getInvalidations", _one.Commit(1, (1, 0, "last"))).Split(", ", 2)[1][..^1]);
        for (var oid = 100UL; oid < 140; oid++)
        {
            Assert.StartsWith("['19', ", _one.Ask("loadBefore", oid, Newest), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_second_vote_or_commit_is_refused()
    {
        _one.Store(1, (5, 0, "a"));
        Assert.Equal("[]", _one.Ask("vote", 1));
        Assert.StartsWith("error [ZODB.POSException.StorageTransactionError", _one.Ask("vote", 1), StringComparison.Ordinal);
        var tid = _one.Ask("tpc_finish", 1);
        Assert.StartsWith("error [ZODB.POSException.StorageTransactionError", _one.Ask("tpc_finish", 1), StringComparison.Ordinal);
        Assert.Equal(tid, _one.Ask("getTid", 5UL));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_record_that_is_too_large_prevents_the_commit_and_the_client_goes_on()
    {
        _one.Store(1, (5, 0, "a"));
        _one.Tell("storea", 6UL, 0UL, new byte[65 * 1024 * 1024], 1);
        Assert.Contains("store large data as blobs", _one.Ask("vote", 1), StringComparison.Ordinal);
        Assert.Equal("nil", _one.Ask("tpc_abort", 1));
        var large = new string('x', 20_000_000);
        var tid = _one.Commit(2, (5, 0, large));
        Assert.Equal($"['{large}', #{tid}, nil]", _other.Ask("loadBefore", 5UL, Newest));
    }

    [Fact]
    public void Packing_up_to_the_future_keeps_later_transactions()
    {
        var tid = _one.Commit(1, (0, 0, "N.N."));
        var tomorrow = (DateTime.UtcNow.AddDays(1) - DateTime.UnixEpoch).TotalSeconds;
        Assert.Equal("nil", _one.Ask("pack", tomorrow, true));
        var second = _one.Commit(2, (0, tid, "a"));
        Assert.Contains("size: 1}", _one.Ask("undoLog", 0, 10), StringComparison.Ordinal);
        Assert.Equal($"[#{second}, [#0]]", _one.Ask("getInvalidations", tid));
    }

    /// <summary>With zc.zlibstorage. Packing must find the references in these records.</summary>
    [Fact]
    public void Packing_keeps_what_compressed_records_refer_to()
    {
        using var compressed = new MemoryStream();
        using (var stream = new ZLibStream(compressed, CompressionMode.Compress, leaveOpen: true))
        {
            stream.Write([(byte)'N', (byte)'.', (byte)'C', 8, 0, 0, 0, 0, 0, 0, 0, 5, (byte)'N', 0x86, (byte)'Q', (byte)'.']);
        }
        _one.Store(1, (5, 0, "N.N."), (6, 0, "N.N."));
        _one.Tell("storea", 0UL, 0UL, (byte[])[.. ".z"u8, .. compressed.ToArray()], 1);
        Assert.Equal("[]", _one.Ask("vote", 1));
        _one.Ask("tpc_finish", 1);
        var now = (DateTime.UtcNow.AddSeconds(1) - DateTime.UnixEpoch).TotalSeconds;
        Assert.Equal("nil", _one.Ask("pack", now, true));
        Assert.StartsWith("['N.N.'", _one.Ask("loadBefore", 5UL, Newest), StringComparison.Ordinal);
        Assert.StartsWith("error", _one.Ask("loadBefore", 6UL, Newest), StringComparison.Ordinal);
    }

    [Fact]
    public void Packing_removes_no_object_if_a_record_cannot_be_read()
    {
        _one.Commit(1, (0, 0, ".e encrypted"), (5, 0, "N.N."));
        var now = (DateTime.UtcNow.AddSeconds(1) - DateTime.UnixEpoch).TotalSeconds;
        Assert.Contains("cannot be read. No objects were removed", _one.Ask("pack", now, true), StringComparison.Ordinal);
        Assert.StartsWith("['N.N.'", _one.Ask("loadBefore", 5UL, Newest), StringComparison.Ordinal);
    }

    /// <summary>ZEO 5.2 announces the next blob too early.</summary>
    [Fact]
    public void Several_blobs_are_stored_although_the_next_one_is_announced_before_the_end_of_the_last()
    {
        _one.Store(1);
        _one.Tell("storeBlobStart");
        _one.Tell("storeBlobChunk", TestClient.Bytes("first"));
        _one.Tell("storeBlobStart");
        _one.Tell("storeBlobEnd", 5UL, 0UL, TestClient.Bytes("blob"), 1);
        _one.Tell("storeBlobChunk", TestClient.Bytes("second"));
        _one.Tell("storeBlobEnd", 6UL, 0UL, TestClient.Bytes("blob"), 1);
        Assert.Equal("[]", _one.Ask("vote", 1));
        var tid = TestClient.IdOf(_one.Ask("tpc_finish", 1));
        Assert.Equal("nil", _other.Ask("sendBlob", 6UL, tid));
        _other.NextPush(); // The invalidation.
        _other.NextPush();
        Assert.Equal($"receiveBlobChunk[#6, #{tid}, 'second']", _other.NextPush());
    }

    /// <summary>After a pack, every replica opens the records of a vote. An exception would stop all of them.</summary>
    [Fact]
    public void A_compressed_record_that_needs_a_dictionary_stops_no_replica()
    {
        _one.Commit(1, (0, 0, "N.N."), (5, 0, "N.N."));
        var tomorrow = (DateTime.UtcNow.AddDays(1) - DateTime.UnixEpoch).TotalSeconds;
        Assert.Equal("nil", _one.Ask("pack", tomorrow, true));
        _one.Store(2);
        _one.Tell("storea", 6UL, 0UL, (byte[])[.. ".z"u8, 0x78, 0xBB, 1, 2, 3, 4, 5, 6], 2);
        Assert.Equal("[]", _one.Ask("vote", 2));
        Assert.Equal(_one.Ask("tpc_finish", 2), _other.Ask("getTid", 6UL));
    }

    [Fact]
    public void A_store_of_another_transaction_closes_the_connection()
    {
        _one.Store(1);
        _one.Tell("storea", 5UL, 0UL, TestClient.Bytes("a"), 2);
        _one.ReadToEnd();
    }

    [Fact]
    public void A_vote_that_waits_is_answered_when_its_transaction_is_aborted()
    {
        _other.Store(1, (5, 0, "a"));
        Assert.Equal("[]", _other.Ask("vote", 1));
        _one.Store(1, (5, 0, "b"));
        _one.Call("vote", 1);
        _one.Call("tpc_abort", 1);
        Assert.Contains("StorageTransactionError", _one.Answer(), StringComparison.Ordinal);
        Assert.Equal("nil", _one.Answer());
    }

    [Fact]
    public void An_abort_does_not_take_the_answer_of_a_commit_that_has_begun()
    {
        _one.Store(1, (5, 0, "a"));
        Assert.Equal("[]", _one.Ask("vote", 1));
        _one.Call("tpc_finish", 1);
        _one.Call("tpc_abort", 1);
        string[] answers = [_one.Answer(), _one.Answer()];
        Assert.Contains(_other.Ask("getTid", 5UL), answers);
        Assert.Empty(_one.TakeReportedCommits());
    }

    /// <summary>Only another database may refer to them.</summary>
    [Fact]
    public void Packing_can_keep_objects_that_the_root_does_not_reach()
    {
        using var client = new TestClient(_server, KeepingDatabase);
        client.Commit(1, (0, 0, "N.N."), (5, 0, "N.N."));
        var tomorrow = (DateTime.UtcNow.AddDays(1) - DateTime.UnixEpoch).TotalSeconds;
        Assert.Equal("nil", client.Ask("pack", tomorrow, true));
        Assert.Equal("[]", client.Ask("undoLog", 0, 10));
        Assert.StartsWith("['N.N.'", client.Ask("loadBefore", 5UL, Newest), StringComparison.Ordinal);
    }
}
