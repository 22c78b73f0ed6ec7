using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// A voter reads all lists once for all holders that ask, and gives each one the chunks of its partitions. A holder
/// gets only a census that began after its first question. That keeps the order of decision 0019 without a clock.
/// </summary>
internal sealed class Census(BlobNode node)
{
    /// <summary>The most lost chunks whose objects one census names in the log.</summary>
    public const int LostMax = 10;

    /// <summary>
    /// The pause after a census, as a multiple of its time. Holders that ask meanwhile share the next one.
    /// </summary>
    private const int PauseFactor = 3;

    private readonly MetadataReview _metadata = new(node);
    private readonly HashSet<ChunkId> _lost = [];
    private ulong _run;
    private ulong _begun;
    private ulong _failed;
    private bool _isRunning;
    private bool _isWanted;
    private Instant _pausesUntil;

    private (ulong Number, Dictionary<ChunkId, ChunkUse>?[] Partitions)? _last;
    private Instant _lastNeededAt;

    /// <summary>
    /// Returns null if the holder must ask another voter. Without a census yet, the page has no chunks.
    /// </summary>
    public CensusPage? Answer(CensusPage question)
    {
        var cursor = question.Cursor;
        if (!node.Placement.IsOn || node.Relay.IsNeeded || (cursor != default && cursor.Run != _run))
        {
            return null;
        }
        if (cursor == default)
        {
            _lost.UnionWith(question.Chunks.Take(LostMax - _lost.Count).Select(static chunk => chunk.Key));
            cursor = new CensusCursor(_run = _run == 0 ? node.NewId() | 1 : _run, _begun + 1, 0, 0);
        }
        _lastNeededAt = node.Actor.Now;
        if (_last is var (number, partitions) && number >= cursor.Census)
        {
            return PageOf(
                partitions, question, number == cursor.Census ? cursor : cursor with { Census = number, Offset = 0 });
        }
        _isWanted |= _failed < cursor.Census && (!_isRunning || _begun < cursor.Census);
        return _failed < cursor.Census ? new CensusPage(cursor, []) : null;
    }

    /// <summary>Takes a census if one is wanted and due. It frees the memory of one that is no longer read.</summary>
    public async Task RunIfDueAsync()
    {
        var began = node.Actor.Now;
        _last = began - _lastNeededAt > node.Options.TransferTimeout * 2 ? null : _last;
        if (!_isWanted || began < _pausesUntil)
        {
            return;
        }
        (_isWanted, _isRunning) = (false, true);
        var (number, partitions) = (++_begun, new Dictionary<ChunkId, ChunkUse>?[ChunkTable.Partitions]);
        try
        {
            await _metadata.ReviewObjectsAsync();
            await _metadata.VisitListsAsync(blob => Add(partitions, blob));
            (_last, _lastNeededAt) = ((number, partitions), node.Actor.Now);
            var pause = (node.Actor.Now - began) * PauseFactor;
            _pausesUntil =
                node.Actor.Now + (pause < node.Options.CollectInterval ? pause : node.Options.CollectInterval);
        }
        finally
        {
            (_isRunning, _failed) = (false, _last?.Number == number ? _failed : number);
            _lost.Clear();
        }
    }

    private static CensusPage PageOf(Dictionary<ChunkId, ChunkUse>?[] partitions, CensusPage question, CensusCursor at)
    {
        List<KeyValuePair<ChunkId, ChunkUse>> chunks = [];
        var equal = 0UL;
        for (; at.Partition < partitions.Length; at = at with { Partition = at.Partition + 1, Offset = 0 })
        {
            var section = ShareDigests.BitOf(at.Partition);
            if (at.Partition % ShareDigests.PartitionsPerSection == 0 && IsHeld(partitions, question, at.Partition))
            {
                equal |= section;
            }
            if ((equal & section) == 0 && question.Wants(at.Partition) && partitions[at.Partition] is { } partition)
            {
                var room = CensusPage.ChunksMax - chunks.Count;
                chunks.AddRange(partition.Skip(at.Offset).Take(room));
                if (chunks.Count == CensusPage.ChunksMax)
                {
                    return new CensusPage(at with { Offset = at.Offset + room }, chunks) { EqualSections = equal };
                }
            }
        }
        return new CensusPage(at, chunks) { EqualSections = equal };
    }

    /// <summary>Whether the holder needs no list for the section that begins with a partition.</summary>
    private static bool IsHeld(Dictionary<ChunkId, ChunkUse>?[] partitions, CensusPage question, int first) =>
        question.Held is { } held && held.Match(first, Enumerable.Range(first, ShareDigests.PartitionsPerSection)
            .Where(question.Wants).SelectMany(partition => partitions[partition] ?? []));

    private Task Add(Dictionary<ChunkId, ChunkUse>?[] partitions, ListedBlob blob)
    {
        foreach (var id in blob.Chunks)
        {
            var partition = partitions[ChunkTable.PartitionOf(id)] ??= [];
            partition[id] = (ChunkUse)Math.Max((byte)blob.Use, (byte)partition.GetValueOrDefault(id));
            if (blob.Use == ChunkUse.Committed && _lost.Remove(id))
            {
                node.Environment.Warn(
                    $"{blob.Name} lacks a chunk on a member. No reachable member has it, or that disk fails.");
            }
        }
        return Task.CompletedTask;
    }
}
