using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Blobs.Chunks;

/// <summary>
/// Stores one chunk on its owners. A substitute takes the copy of an owner that is away or full, and hands it over
/// later. It runs on the actor.
/// </summary>
internal sealed class PlacedCopies(BlobNode node, Layout layout, ChunkPacket request, Func<bool> isAbandoned)
{
    private readonly TaskCompletionSource<ChunkStatus> _result = new();
    private readonly TaskCompletionSource<List<NodeId>> _missed = new();
    private readonly IReadOnlyList<NodeId> _owners = layout.OwnersOf(request.Id);
    private readonly List<NodeId> _asked = [];

    /// <summary>The holders that have the chunk, or have not answered yet.</summary>
    private readonly List<Holder> _keeping = [];
    private int _stored;

    /// <summary>Without content, another copy must be read first. So that request has no substitutes.</summary>
    private ChunkStatus _failure = request.Content.IsEmpty ? ChunkStatus.Missing : ChunkStatus.Failed;

    /// <summary>Ends when a majority of the copies is stored. A late one follows in the background.</summary>
    public async Task<ChunkStatus> StoreAsync()
    {
        for (var copy = 0; copy < layout.Copies; copy++)
        {
            AskNext();
        }
        EndIfDecided();
        var status = await _result.Task;
        await (status == ChunkStatus.Done ? node.Placement.Late.AdmitAsync(_missed.Task) : Task.CompletedTask);
        return status;
    }

    private bool HasEnded() => _result.Task.IsCompleted || isAbandoned();

    private bool IsFull(Holder holder) => node.Placement.Reports.Of(holder.Id)?.IsFull == true;

    /// <summary>A full owner comes last. It may still have the chunk, or room for a short one.</summary>
    private void AskNext()
    {
        var next = layout.Holders
            .Where(holder => !_asked.Contains(holder.Id) && node.Calls.Reaches(holder.Id)
                && (_owners.Contains(holder.Id) || !(request.Content.IsEmpty || IsFull(holder))))
            .MinBy(holder => (
                IsFull(holder), _keeping.Exists(holder.SharesZoneWith), !_owners.Contains(holder.Id),
                SplitMix64.Mix((ulong)request.Id.Low + holder.Id.Number)));
        if (next is not null)
        {
            _asked.Add(next.Id);
            _keeping.Add(next);
            var call = node.Calls.CallAsync(next.Id, request, HasEnded);
            node.Actor.Start(async () => Take(next, await call));
        }
    }

    private void Take(Holder holder, ChunkPacket answer)
    {
        if (answer.Status == ChunkStatus.Done)
        {
            _stored++;
        }
        else
        {
            _keeping.Remove(holder);
            _failure = answer.Status == ChunkStatus.NoSpace ? answer.Status : _failure;
            // After the end, only a refusal gets a substitute. An owner that is just slow fetches its copy later.
            if (!HasEnded() || (_stored > layout.Copies / 2 && answer.Message == ChunkMessage.Answer))
            {
                AskNext();
            }
        }
        EndIfDecided();
    }

    private void EndIfDecided()
    {
        if (_keeping.Count == _stored)
        {
            _missed.SetResult(_stored < layout.Copies ? [.. _owners.Except(_keeping.Select(static h => h.Id))] : []);
        }
        if (_stored > layout.Copies / 2 || _keeping.Count == _stored)
        {
            _result.TrySetResult(_stored > layout.Copies / 2 ? ChunkStatus.Done : _failure);
        }
    }
}
