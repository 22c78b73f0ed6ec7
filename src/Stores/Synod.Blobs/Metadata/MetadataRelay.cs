using Synod.Blobs.Chunks;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Blobs.Metadata;

/// <summary>
/// Lets a member without a vote use the registers through a voter, while the cluster places chunks. A change is sent
/// to a further voter only if it has certainly not happened. It runs on the actor.
/// </summary>
internal sealed class MetadataRelay(BlobNode node)
{
    /// <summary>One voter can die, and the next one lose its vote in the change that replaces it.</summary>
    public const int WriteAttemptsMax = 3;

    /// <summary>Fewer than the frames that can wait at a peer, because it drops further ones.</summary>
    private const int RequestsMax = 1024;

    private readonly SortedDictionary<ulong, Question> _open = [];

    /// <summary>Grows with each failure, so that later requests avoid that voter.</summary>
    private uint _choice = node.Environment.Self.Number;
    private int _requests;

    /// <summary>Whether this node's own registers cannot serve. Any thread may read it.</summary>
    public bool IsNeeded => node.Placement.IsOn && !node.Members.Voters.IsVoter(node.Environment.Self);

    /// <summary>Takes a request unless the cluster has no relay. Any thread may call it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="patience">
    /// After this time, the outcome of a change is unknown. By default it waits as long as the voter may work on it.
    /// </param>
    public bool TrySubmit(RegisterRequest request, TimeSpan? patience = null)
    {
        var isOn = node.Placement.IsOn;
        if (isOn)
        {
            var forChange = patience ?? node.Options.TransferTimeout;
            node.Actor.Post(_ => node.Actor.Start(() => RunAsync(request, forChange)), null);
        }
        return isOn;
    }

    /// <inheritdoc cref="RelayedWrite.RunAsync"/>
    public Task<bool> WriteAsync(
        string key, ReadOnlyMemory<byte> payload, RegisterView current, bool ignoresMemoryLimit) =>
        new RelayedWrite(node, key, payload, ignoresMemoryLimit).RunAsync(current);

    /// <summary>Takes an event of the data lane. Returns false for a malformed packet.</summary>
    public bool Take(in PeerEvent e)
    {
        var from = e.From;
        switch (e.Frame.Span)
        {
            case [(byte)MemberMessage.Request, ..] when RelayPacket.ReadRequest(e.Frame, Send) is { } request:
                node.Environment.Registers.Submit(request);
                return true;
            case [(byte)MemberMessage.Result, ..]:
                if (_open.Remove(RelayPacket.TicketOf(e.Frame), out var question))
                {
                    question.Answer.SetResult(e.Frame);
                }
                return true;
            default:
                End(each => each.Voter == from);
                return e.Kind != PeerEventKind.Frame;
        }

        void Send(ReadOnlyMemory<byte> answer) =>
            node.Actor.Post(_ => node.Environment.Peers.TrySend(from, PeerLane.Data, answer.Span), null);
    }

    /// <summary>Ends the questions whose voter has been silent for too long.</summary>
    public void Expire() => End(each => !node.Calls.Reaches(each.Voter)
        || each.Deadline + node.Environment.Peers.DelayOf(each.Voter, PeerLane.Data).BeforeRepeat <= node.Actor.Now);

    private void End(Func<Question, bool> hasEnded)
    {
        foreach (var (ticket, question) in _open.Where(each => hasEnded(each.Value)).ToList())
        {
            _open.Remove(ticket);
            question.Answer.SetResult(default);
        }
    }

    private async Task RunAsync(RegisterRequest request, TimeSpan patienceForChange)
    {
        var failure = ++_requests > RequestsMax
            ? RegisterFailure.TooManyRequests
            : await AskVotersAsync(request, patienceForChange);
        _requests--;
        if (failure is not null)
        {
            request.Fail(failure.Value);
        }
    }

    private async Task<RegisterFailure?> AskVotersAsync(RegisterRequest request, TimeSpan patienceForChange)
    {
        var deadline = node.Actor.Now + node.Options.TransferTimeout;
        for (var attempt = 1; node.Actor.Now < deadline; attempt++)
        {
            var (voters, choice) = (node.Members.Voters.Voters, _choice);
            // A packet can be dropped, and a read can safely be repeated.
            var patience = request is ChangeRequest ? patienceForChange : node.Options.ResendAfter * attempt;
            var failure = await AskAsync(voters[(int)(choice % voters.Count)], request, node.Actor.Now + patience);
            var mayHaveRoomElsewhere = failure == RegisterFailure.NoSpace && attempt < voters.Count;
            if (failure is not (RegisterFailure.NotServing or RegisterFailure.NoQuorum or RegisterFailure.Unknown)
                && !mayHaveRoomElsewhere)
            {
                return failure;
            }
            _choice = choice + 1;
            if (failure == RegisterFailure.Unknown && request is ChangeRequest)
            {
                return failure;
            }
            await (attempt % voters.Count == 0 ? node.Actor.DelayAsync(node.Options.RetryAfter) : Task.CompletedTask);
        }
        return RegisterFailure.NoQuorum;
    }

    private async Task<RegisterFailure?> AskAsync(NodeId voter, RegisterRequest request, Instant deadline)
    {
        var (ticket, question) = (node.NewId(), new Question(voter, deadline));
        var packet = RelayPacket.Write(ticket, request);
        _open.Add(ticket, question);
        if (voter == node.Environment.Self)
        {
            // Its vote has come, or its registers take it in a moment.
            node.Environment.Registers.Submit(RelayPacket.ReadRequest(packet, answer => node.Actor.Post(
                _ => Take(new PeerEvent(PeerEventKind.Frame, voter, PeerLane.Data, answer, default, null)), null))!);
        }
        else if (!node.Calls.Reaches(voter) || !node.Environment.Peers.TrySend(voter, PeerLane.Data, packet.Span))
        {
            _open.Remove(ticket);
            return RegisterFailure.NotServing;
        }
        return RelayPacket.Complete(request, await question.Answer.Task);
    }

    private sealed record Question(NodeId Voter, Instant Deadline)
    {
        /// <summary>It is empty if none has come.</summary>
        public TaskCompletionSource<ReadOnlyMemory<byte>> Answer { get; } = new();
    }
}
