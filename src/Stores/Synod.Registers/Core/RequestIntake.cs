using Synod.Paxos;
using Synod.Registers.Membership;
using Synod.Registers.Requests;
using Synod.Registers.Storage;

namespace Synod.Registers.Core;

/// <summary>Passes the requests of clients to the <see cref="RegisterActor"/>, or refuses them.</summary>
internal sealed class RequestIntake(
    RegisterEnvironment environment, RegisterOptions options, IChangeFunction function, RegisterStorage storage,
    RegisterMembership membership, RequestInbox inbox)
{
    private const int RequestsPerTurn = 4096;

    private Instant _blockedSince = Instant.Never;

    /// <returns>Whether further requests may wait.</returns>
    public bool Take(bool isDiskFull)
    {
        for (var i = 0; i < RequestsPerTurn; i++)
        {
            // While the configuration changes, requests stay in the queue.
            if (!storage.Records.HasRoom || membership is { IsMember: true, Actor: null }
                || !inbox.TryTake(out var request))
            {
                return false;
            }
            if (!membership.IsMember || (request is TransactionRequest && !environment.AllowsTransactions()))
            {
                inbox.Fail(request, RegisterFailure.NotServing);
            }
            else if (isDiskFull && TakesSpace(request))
            {
                inbox.Fail(request, RegisterFailure.NoSpace);
            }
            else if (request is ChangeRequest { Window: { } window } change && !window.TryEnter(
                change, membership.Transactions.LengthOf(change.Key.Span), options.StepBytesMax))
            {
                inbox.Return(change);
            }
            else
            {
                membership.Actor!.Take(request);
            }
        }
        return true;
    }

    /// <summary>
    /// Ends the requests in the queue if the node has taken none for longer than a request may last, for example
    /// because the disk has stalled. They would otherwise wait as long as the disk.
    /// </summary>
    /// <returns>When this is due next.</returns>
    public Instant FailBlocked(Instant now)
    {
        if (storage.Records.HasRoom && !membership.IsSwitching)
        {
            _blockedSince = Instant.Never;
            return Instant.Never;
        }
        _blockedSince = Instant.Min(_blockedSince, now);
        var timeout = options.QueueTimeout ?? options.RequestTimeout;
        if (now - _blockedSince < timeout)
        {
            return _blockedSince + timeout;
        }
        while (inbox.TryTake(out var request))
        {
            inbox.Fail(request, RegisterFailure.NoQuorum);
        }
        membership.FailParked(RegisterFailure.NoQuorum);
        return Instant.Never;
    }

    private bool TakesSpace(RegisterRequest request) => request switch
    {
        ChangeRequest change => function.TakesSpace(change.Change.Span),
        ChangesRequest several => several.Changes.Any(change => function.TakesSpace(change.Span)),
        _ => request is ComputeRequest { IsReadOnly: false },
    };
}
