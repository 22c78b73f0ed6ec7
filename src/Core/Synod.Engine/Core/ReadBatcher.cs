using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// The linearizable reads of this node. One question to the leader is in progress at a time, and the next question
/// serves all reads that arrived in the meantime.
/// </summary>
internal sealed class ReadBatcher(ulong firstRequest)
{
    private List<QueryRequest> _waiting = [];
    private List<Instant> _waitingSince = []; // For each read in _waiting, in the order of arrival.
    private List<QueryRequest>? _asked;
    private List<Instant> _askedSince = [];
    private ulong _request = firstRequest;

    public int Count => _waiting.Count + (_asked?.Count ?? 0);

    public void Add(QueryRequest read, Instant now)
    {
        _waiting.Add(read);
        _waitingSince.Add(now);
    }

    /// <summary>Whether reads wait and no question is in progress.</summary>
    public bool CanBegin => _asked is null && _waiting.Count > 0;

    /// <summary>Begins the next question if reads wait and no question is in progress.</summary>
    public bool TryBegin(Instant now, out ulong request)
    {
        request = 0;
        if (_asked is not null || _waiting.Count == 0)
        {
            return false;
        }
        _asked = _waiting;
        _waiting = [];
        (_askedSince, _waitingSince) = (_waitingSince, _askedSince);
        _waitingSince.Clear();
        request = ++_request;
        return true;
    }

    /// <summary>The leader has answered question <paramref name="request"/>.</summary>
    /// <param name="request">The number of the question.</param>
    /// <param name="reads">The reads that waited for the answer and have not expired.</param>
    /// <param name="since">When the last of these reads arrived, so that none of them expires too early.</param>
    public bool TryEnd(ulong request, out List<QueryRequest> reads, out Instant since)
    {
        reads = _asked!;
        since = _askedSince.Count > 0 ? _askedSince[^1] : default;
        if (_asked is null || request != _request)
        {
            return false;
        }
        _asked = null;
        return true;
    }

    /// <summary>Fails reads that have waited too long. A read changes nothing, so the client can repeat it.</summary>
    public void Expire(Instant now, TimeSpan timeout, Failure failure)
    {
        if (_asked is not null)
        {
            FailOld(_asked, _askedSince, now, timeout, failure);
            _asked = _asked.Count > 0 ? _asked : null;
        }
        FailOld(_waiting, _waitingSince, now, timeout, failure);
    }

    public void Stop(Failure failure) => Expire(Instant.Never, TimeSpan.Zero, failure);

    /// <summary>Fails each read by its own age, so that a late read gets the full time.</summary>
    private static void FailOld(
        List<QueryRequest> reads, List<Instant> since, Instant now, TimeSpan timeout, Failure failure)
    {
        var old = 0;
        while (old < reads.Count && now - since[old] >= timeout)
        {
            reads[old++].Fail(failure);
        }
        reads.RemoveRange(0, old);
        since.RemoveRange(0, old);
    }
}
