using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;

namespace Synod.Simulation.WholeNodes.Shares;

/// <summary>
/// Clients that put, copy, read and delete objects of several chunks through any member. Each has its own keys. Some
/// chunks appear in many objects, and some uploads last longer than a pass.
/// </summary>
internal sealed class ContentClients(NodeWorld world, CopyJudge judge, List<NodeMachine> members, Chance chance)
{
    private const int Clients = 4;
    private const int KeysPerClient = 12;
    private const int SharedChunks = 6;

    /// <summary>The content of each key; null while a client does not know it.</summary>
    private readonly SortedDictionary<int, ulong[]?> _objects = [];
    private readonly Dictionary<ulong, ChunkId> _ids = [];
    private ulong _serial = SharedChunks;
    private int _lastFixedKey = Clients * KeysPerClient;
    private int _busy;

    /// <summary>A request can begin before a period with accidents, and end after it.</summary>
    private int _periodsWithFailures;

    /// <summary>Whether the clients begin no further request.</summary>
    public bool Rest { get; set; }

    /// <summary>Whether a request may fail although its member runs, and stays in the cluster.</summary>
    public bool MayFail
    {
        get;
        set
        {
            field = value;
            _periodsWithFailures += value ? 1 : 0;
        }
    } = true;

    public bool AreIdle => _busy == 0;

    public int Puts { get; private set; }

    public IEnumerable<ChunkId> Needed => _objects.Values.SelectMany(static chunks => chunks ?? []).Select(IdOf);

    public void Start()
    {
        foreach (var (client, draws) in Enumerable.Range(0, Clients).Select(client => (client, chance.Fork())))
        {
            world.Routines.Start(() => RunAsync(client, draws));
        }
    }

    /// <summary>Writes objects that no client changes afterwards.</summary>
    public async Task FillAsync(int objects)
    {
        for (; objects > 0; objects--)
        {
            var key = ++_lastFixedKey;
            while (!await TryAsync(chance.Pick(members), node => PutAsync(node, key, [++_serial, ++_serial], 0)))
            {
                await world.Routines.DelayAsync(100);
            }
        }
    }

    /// <summary>Puts an object that no client changes afterwards. Its commit follows the given step.</summary>
    /// <returns>Whether the put was acknowledged.</returns>
    public async Task<bool> PutSlowlyAsync(NodeMachine member, int count, Func<Task> meanwhile)
    {
        var key = ++_lastFixedKey;
        ulong[] chunks = [.. Enumerable.Range(0, count).Select(_ => ++_serial)];
        var step = Task.CompletedTask;
        var isDone = await TryAsync(member, async node =>
        {
            using var upload = node.NewUpload(KeyOf(key));
            foreach (var number in chunks)
            {
                await upload.AddAsync(ContentOf(number));
            }
            step = meanwhile();
            await step;
            await ChangeAsync(key, chunks, () => upload.CommitAsync(record => WithBlob(record, upload)));
        });
        await step; // The member can have crashed meanwhile.
        return isDone;
    }

    /// <summary>
    /// Reads every known object through a member, and deletes the others. Returns false after a failure.
    /// </summary>
    public async Task<bool> AuditAsync(NodeMachine member)
    {
        foreach (var (key, chunks) in _objects.ToList())
        {
            if (!await TryAsync(member, node => chunks is null ? DeleteAsync(node, key) : ReadAsync(node, key)))
            {
                return false;
            }
        }
        return true;
    }

    private static ObjectKey KeyOf(int key) => StoreCalls.Bucket.KeyOf($"content/{key}");

    private static byte[] ContentOf(ulong number) => [.. "chunk"u8, .. BitConverter.GetBytes(number)];

    private static ObjectRecord WithBlob(ObjectRecord record, BlobUpload upload) =>
        record.With(new ObjectVersion(ObjectVersion.NullId, DateTimeOffset.UnixEpoch)
        {
            ETag = "tag",
            Extents = [.. upload.Blobs.Select(static blob => new Extent(blob, 1))],
        });

    private ChunkId IdOf(ulong number) =>
        _ids.TryGetValue(number, out var id) ? id : _ids[number] = ChunkId.Of(ContentOf(number));

    private async Task RunAsync(int client, Chance draws)
    {
        while (true)
        {
            await world.Routines.DelayAsync(draws.Between(20, 800));
            var (key, source) = (Key(), Key());
            if (Rest || members.FindAll(static member => member.IsReady) is not { Count: > 0 } ready)
            {
                continue;
            }
            ulong[] chunks = [.. Enumerable.Range(0, draws.Between(1, 4))
                .Select(_ => draws.OneIn(3) ? (ulong)draws.Between(1, SharedChunks) : ++_serial)];
            var (kind, pause) = (draws.Below(8), draws.OneIn(8) ? draws.Between(0, 4000) : 0);
            _busy++;
            await TryAsync(draws.Pick(ready), node => kind switch
            {
                0 => DeleteAsync(node, key),
                1 when source != key && _objects.GetValueOrDefault(source) is [_, ..] => CopyAsync(node, source, key),
                < 5 when _objects.GetValueOrDefault(key) is not null => ReadAsync(node, key),
                _ => PutAsync(node, key, chunks, pause),
            });
            _busy--;
        }

        int Key() => (client * KeysPerClient) + draws.Below(KeysPerClient);
    }

    private async Task<bool> TryAsync(NodeMachine member, Func<BlobNode, Task> request)
    {
        if (member.Reachable?.Find(StoreName.Objects) is not { Blobs: { } node } store)
        {
            return false;
        }
        var (couldFail, periods) = (MayFail, _periodsWithFailures);
        var running = request(node);
        if (await Task.WhenAny(running, store.Process.Ended) != running)
        {
            return false;
        }
        try
        {
            await running;
            return true;
        }
        catch (BlobException e)
        {
            var isCalm = !couldFail && periods == _periodsWithFailures;
            if (isCalm && members.Contains(member) && member.Reachable == store.Process)
            {
                world.Verdicts.Add("errors", $"a request fails at {member}: {e.Failure}: {e.Message}");
            }
            return false;
        }
    }

    /// <summary>After an unknown outcome the key stays unknown, because the write can still happen.</summary>
    private async Task ChangeAsync(int key, ulong[] chunks, Func<Task> change)
    {
        _objects[key] = null;
        await change();
        _objects[key] = chunks;
        judge.JudgeAcknowledged([.. chunks.Select(IdOf)]);
    }

    private async Task PutAsync(BlobNode node, int key, ulong[] chunks, int pauseMilliseconds)
    {
        using var upload = node.NewUpload(KeyOf(key));
        foreach (var number in chunks)
        {
            await upload.AddAsync(ContentOf(number));
            await world.Routines.DelayAsync(pauseMilliseconds);
        }
        await ChangeAsync(key, chunks, () => upload.CommitAsync(record => WithBlob(record, upload)));
        Puts++;
    }

    private async Task CopyAsync(BlobNode node, int source, int key)
    {
        using var upload = node.NewUpload(KeyOf(key));
        var chunks = _objects[source]!;
        await upload.SharePartsAsync([.. chunks.Select(IdOf).Chunk(2).DefaultIfEmpty([])]);
        await ChangeAsync(key, chunks, () => upload.CommitAsync(record => WithBlob(record, upload)));
    }

    private Task DeleteAsync(BlobNode node, int key) => ChangeAsync(
        key, [], () => node.Catalog.UpdateAsync(KeyOf(key), static r => r.WithoutVersion(ObjectVersion.NullId)));

    private async Task ReadAsync(BlobNode node, int key)
    {
        // A put of a crashed member can still wake from its pause and mark the key, but it never commits.
        var expected = _objects[key]!;
        List<ChunkId> found = [];
        if ((await node.Catalog.ReadAsync(KeyOf(key))).Current is { } version)
        {
            var lists = await Task.WhenAll(version.Extents.Select(part => node.ChunksOfAsync(KeyOf(key), part.Blob)));
            foreach (var id in lists.SelectMany(static list => list))
            {
                found.Add(ChunkId.Of((await node.ReadAsync(id)).Span));
            }
        }
        if (!found.SequenceEqual(expected.Select(IdOf)))
        {
            world.Verdicts.Add("acknowledged writes", $"object {key} has other content than was put");
        }
    }
}
