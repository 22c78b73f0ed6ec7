using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>
/// Sends the requests of a member without a vote to a voter. A change cannot be repeated at another voter, so it goes
/// only to one that has just answered. Any thread may call it.
/// </summary>
internal sealed class VoterCalls(IPeers links, TimeProvider time, ulong firstTicket)
{
    /// <summary>Fewer than the frames that can wait at a peer, because it drops further ones.</summary>
    private const int RequestsMax = 1024;
    private const int RequestBytesMax = 2 << 20;

    private static readonly TimeSpan TrustFor = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan SearchFor = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly List<NodeId> _peers = [];
    private readonly SortedDictionary<ulong, (NodeId Voter, TaskCompletionSource<ValueAnswer> End)> _open = [];
    private (NodeId Voter, ulong Session, long HeardAt)? _chosen;
    private (TaskCompletionSource<ValueAnswer> End, long BeganAt)? _search;

    /// <summary>The next search omits this voter, because it can be the quickest one and still lack a quorum.</summary>
    private NodeId _failed = NodeId.None;
    private ulong _ticket = firstTicket;
    private long _bytes;

    public async Task<ValueAnswer> SendAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, TimeSpan patience, CancellationToken cancellation)
    {
        if (SearchUnlessChosen() is { } search)
        {
            await ValueRequests.WaitAsync(search, SearchFor, time, cancellation);
        }
        var end = new TaskCompletionSource<ValueAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (TrySend(key, change, end, out var ticket) is { } failure)
        {
            return ValueAnswer.Of(failure);
        }
        ValueAnswer answer = default;
        try
        {
            answer = await ValueRequests.WaitAsync(end.Task, patience, time, cancellation);
            return answer;
        }
        finally
        {
            Forget(ticket, key.Length + change.Length, answer.Failure);
        }
    }

    public void SetLink(NodeId peer, bool isUp)
    {
        lock (_gate)
        {
            _peers.Remove(peer);
            if (isUp)
            {
                _peers.Add(peer);
            }
            if (_chosen?.Voter == peer)
            {
                _chosen = null;
            }
            foreach (var (_, end) in _open.Values.Where(each => each.Voter == peer))
            {
                end.TrySetResult(ValueAnswer.Of(RegisterFailure.Unknown));
            }
        }
    }

    public void TakeOffer(NodeId voter, ulong session)
    {
        lock (_gate)
        {
            _chosen ??= (voter, session, time.GetTimestamp());
            _search?.End.SetResult(default);
            _search = null;
        }
    }

    public void TakeAnswer(NodeId voter, ulong ticket, ValueAnswer answer)
    {
        lock (_gate)
        {
            if (_chosen is { } chosen && chosen.Voter == voter)
            {
                _chosen = chosen with { HeardAt = time.GetTimestamp() };
            }
            if (_open.TryGetValue(ticket, out var request) && request.Voter == voter)
            {
                request.End.TrySetResult(answer);
            }
        }
    }

    private Task<ValueAnswer>? SearchUnlessChosen()
    {
        lock (_gate)
        {
            if (_chosen is { } chosen && time.GetElapsedTime(chosen.HeardAt) < TrustFor)
            {
                return null;
            }
            _chosen = null;
            if (_search is not { } search || time.GetElapsedTime(search.BeganAt) >= SearchFor)
            {
                var end = _search?.End ?? new(TaskCreationOptions.RunContinuationsAsynchronously);
                _search = (end, time.GetTimestamp());
                foreach (var peer in _peers.Where(peer => peer != _failed))
                {
                    links.TrySend(peer, PeerLane.Data, new CallPacket(CallStep.Search).Encode());
                }
                _failed = NodeId.None;
            }
            return _search.Value.End.Task;
        }
    }

    /// <summary>Returns null if the request was sent.</summary>
    private RegisterFailure? TrySend(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, TaskCompletionSource<ValueAnswer> end, out ulong ticket)
    {
        lock (_gate)
        {
            _ticket++;
            ticket = _ticket;
            if (_chosen is not var (voter, session, _))
            {
                return RegisterFailure.NotServing;
            }
            if (_open.Count >= RequestsMax || _bytes >= RequestBytesMax)
            {
                return RegisterFailure.TooManyRequests;
            }
            var packet = new CallPacket(CallStep.Request, session, ticket, key, change);
            if (!links.TrySend(voter, PeerLane.Data, packet.Encode()))
            {
                return RegisterFailure.NotServing;
            }
            _open.Add(ticket, (voter, end));
            _bytes += key.Length + change.Length;
            return null;
        }
    }

    private void Forget(ulong ticket, int bytes, RegisterFailure? failure)
    {
        lock (_gate)
        {
            _open.Remove(ticket, out var request);
            _bytes -= bytes;
            if (failure is RegisterFailure.NotServing or RegisterFailure.NoQuorum or RegisterFailure.Unknown
                or RegisterFailure.NoSpace)
            {
                _failed = request.Voter;
                _chosen = null;
            }
        }
    }
}
