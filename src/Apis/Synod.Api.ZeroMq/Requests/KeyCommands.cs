using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>Reads and changes of keys.</summary>
internal sealed class KeyCommands(StoreCalls calls, ZeroMqApiOptions options)
{
    public IEnumerable<Command> All =>
    [
        new("get", ", key", 1, 1, Get),
        new("list", ", prefix, [first key, limit, revision]", 1, 4, List),
        new("put", ", key, value, [lease]", 2, 3, Put),
        new("cas", ", key, version, value, [lease]", 3, 4, CompareAndSet),
        new("delete", ", key, [version]", 1, 2, Delete),
    ];

    /// <summary>The end of the interval of all keys with a prefix, as described for <see cref="KeyInterval"/>.</summary>
    public static byte[] EndOf(ReadOnlySpan<byte> prefix)
    {
        var last = prefix.LastIndexOfAnyExcept(byte.MaxValue);
        if (last < 0)
        {
            return [0];
        }
        byte[] end = [.. prefix[..(last + 1)]];
        end[last]++;
        return end;
    }

    /// <summary>All keys with a prefix.</summary>
    public static WatchRange RangeOf(ReadOnlyMemory<byte> prefix)
    {
        var end = EndOf(prefix.Span);
        return end is [0] ? WatchRange.From(prefix) : WatchRange.Below(prefix, end);
    }

    private void Get(Request request) => calls.Read(request, WatchRange.Single(request[0]), store =>
    {
        if (!request.HasRoomForRead())
        {
            return;
        }
        var answer = request.BeginDone();
        answer.Number(store.CurrentRevision);
        answer.Frame(default);
        var page = new Page(request, answer, 1, int.MaxValue);
        store.Range(new RangeQuery { Key = request[0].Span }, ref page);
        if (!page.IsRefused)
        {
            request.EndRead(answer);
        }
    });

    private void List(Request request)
    {
        const string Problem = "limit and revision must be numbers";
        var limit = Math.Clamp(request.Number(2, Problem, absent: options.PageKeysMax), 1, options.PageKeysMax);
        var revision = request.Number(3, Problem, absent: 0);
        calls.Read(request, RangeOf(request[0]), store => List(request, store, (int)limit, revision));
    }

    private void List(Request request, OrderedStore store, int limit, long revision)
    {
        if (!request.HasRoomForRead())
        {
            return;
        }
        var prefix = request[0].Span;
        var first = request[1].Span.SequenceCompareTo(prefix) > 0 ? request[1].Span : prefix;
        var query = new RangeQuery
        {
            Key = first.IsEmpty ? [0] : first,
            RangeEnd = EndOf(prefix),
            Limit = limit + 1, // The additional key begins the next page.
            Revision = revision,
            NeedsNoCount = true,
        };
        // The next key comes before the keys in the answer, so they are written to a buffer of their own first.
        var keys = new MessageWriter();
        var page = new Page(request, keys, limit, options.PageBytesMax);
        var result = store.Range(in query, ref page);
        if (page.IsRefused)
        {
            return;
        }
        if (result.Error != StoreError.None)
        {
            request.Refuse(result.Error);
            return;
        }
        var answer = request.BeginDone();
        answer.Number(revision == 0 ? result.Revision : revision);
        answer.Frame(page.Next);
        answer.Append(keys);
        request.EndRead(answer);
    }

    private void Put(Request request)
    {
        var lease = LeaseIn(request, 2);
        calls.Change(request, writer => writer.Put(
            new PutOperation { Key = request[0].Span, Value = request[1].Span, Lease = lease }));
    }

    private void CompareAndSet(Request request)
    {
        var (version, lease) = (VersionIn(request), LeaseIn(request, 3));
        calls.Change(request, writer =>
        {
            writer.Txn(new TxnShape(1, 1, 0));
            writer.Compare(HasVersion(request[0].Span, version));
            writer.Put(new PutOperation { Key = request[0].Span, Value = request[2].Span, Lease = lease });
        });
    }

    private void Delete(Request request)
    {
        if (request.Count == 1)
        {
            calls.Change(request, writer => writer.DeleteRange(new DeleteOperation { Key = request[0].Span }));
            return;
        }
        var version = VersionIn(request);
        calls.Change(request, writer =>
        {
            writer.Txn(new TxnShape(1, 1, 0));
            writer.Compare(HasVersion(request[0].Span, version));
            writer.DeleteRange(new DeleteOperation { Key = request[0].Span });
        });
    }

    /// <summary>Holds if the last change of the key has this revision; 0 for a key that does not exist.</summary>
    public static Comparison HasVersion(ReadOnlySpan<byte> key, long version) => new()
    {
        Key = key,
        Target = ComparisonTarget.ModRevision,
        Result = ComparisonResult.Equal,
        Number = version,
    };

    private static long VersionIn(Request request) =>
        request.Number(1, "the version must be a number; 0 stands for a key that does not exist");

    private static long LeaseIn(Request request, int index) =>
        request.Number(index, "the lease must be a number, or empty", absent: 0);

    /// <summary>Writes three frames for each key: key, value, and version.</summary>
    private ref struct Page(Request request, MessageWriter keys, int keysMax, int bytesMax) : IKeyValueSink
    {
        private int _count;

        /// <summary>The first key that did not fit; empty if all did.</summary>
        public byte[] Next { get; private set; } = [];

        /// <summary>Whether the request is answered already, because there is no room for the first value.</summary>
        public bool IsRefused { get; private set; }

        public void Take(in KeyValueView keyValue)
        {
            // Otherwise thousands of refused reads would each copy a large value, and delay all other clients.
            IsRefused = IsRefused || (_count == 0 && !request.HasRoomForRead(keyValue.ValueLength));
            if (IsRefused || Next.Length > 0)
            {
                return;
            }
            if (_count == keysMax || (_count > 0 && keys.Length + keyValue.ValueLength > bytesMax))
            {
                Next = keyValue.Key.ToArray();
                return;
            }
            _count++;
            keys.Frame(keyValue.Key);
            keys.Frame(keyValue.Value);
            keys.Number(keyValue.ModRevision);
        }
    }
}
