using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Scans;

namespace Synod.Registers.Repair;

/// <summary>A stage of a <see cref="CatchUpPass"/>.</summary>
internal interface ICatchUpStage
{
    /// <summary>When the next turn is due.</summary>
    Instant Next { get; }
}

/// <summary>
/// One pass of the catch-up. It asks a quorum for digests or ballots (<see cref="CatchUpQuestion"/>), and fetches each
/// register for which a peer has a higher ballot (<see cref="CatchUpFetch"/>). It repeats both until no range of keys
/// is open, and then waits for the disk.
/// </summary>
/// <remarks>
/// An acknowledged change is on a quorum, so any quorum has its ballot or a higher one. A range is done when each
/// peer of a quorum has listed it, or has shown the digest that this acceptor has. After a pass, this acceptor
/// therefore has all that was acknowledged before the pass began.
/// <para>
/// If the peers have first promised a round in all registers, the pass also fetches tombstones. It is then phase 1 for
/// every register that this acceptor still lacks, and the round becomes its horizon (decision 0065).
/// </para>
/// </remarks>
internal sealed class CatchUpPass
{
    private readonly RegisterContext _context;
    private readonly ChangeRounds _rounds;

    /// <summary>Null while the pass lists all keys in their order.</summary>
    private RangeSearch? _search;

    /// <summary>The horizon that the pass establishes; 0 for none.</summary>
    private ulong _horizon;
    private ICatchUpStage _stage;

    /// <summary>Begins the pass.</summary>
    public CatchUpPass(RegisterContext context, ChangeRounds rounds)
    {
        _context = context;
        _rounds = rounds;
        _search = new RangeSearch(context.Acceptor.Digests);
        _horizon = context.Horizons.Wanted;
        context.PromiseAll(_horizon);
        _stage = Ask(from: default);
    }

    /// <summary>Whether a quorum has answered the first question.</summary>
    public bool HasCompared { get; private set; }

    public Instant Next => _stage.Next;

    /// <inheritdoc cref="RegisterCatchUp.Take"/>
    public void Take(NodeId from, ulong ticket, ScanPage page)
    {
        if (_stage is CatchUpQuestion question && question.Ticket == ticket && question.TryTake(from, page))
        {
            _stage = question.HasQuorum ? Compare(question) : question;
        }
    }

    /// <inheritdoc cref="RegisterCatchUp.TryTake"/>
    public bool TryTake(NodeId from, ulong ticket, RangeAnswer answer)
    {
        if (_stage is not CatchUpQuestion question || question.Ticket != ticket)
        {
            return true;
        }
        if (!question.TryTake(from, answer))
        {
            return false;
        }
        _stage = question.HasQuorum ? Compare(question) : question;
        return true;
    }

    /// <summary>Does what is due, and returns whether the pass is complete.</summary>
    /// <param name="persistedUpTo">The last durable record.</param>
    public bool TryComplete(ulong persistedUpTo)
    {
        if (_stage is CatchUpQuestion question)
        {
            question.RepeatIfDue();
        }
        else if (_stage is CatchUpFetch fetch && fetch.TryEnd())
        {
            _stage = After(fetch);
        }
        if (_stage is not Syncing syncing || syncing.LastRecord > persistedUpTo)
        {
            return false;
        }
        _context.Horizons.RaiseOwn(_horizon);
        return true;
    }

    private ICatchUpStage Ask(ReadOnlyMemory<byte> from)
    {
        var question = new CatchUpQuestion(_context, _search, from, _horizon);
        if (question.HasQuorum)
        {
            return Compare(question); // This node alone is a quorum.
        }
        question.Send();
        return question;
    }

    private ICatchUpStage Compare(CatchUpQuestion question)
    {
        HasCompared = true;
        if (question.TryMerge() is { } newest)
        {
            return new CatchUpFetch(_context, _rounds, newest);
        }
        // Too many keys share a hash, so the pass lists all ballots. A list is no promise, so it gives no horizon.
        Check.That(_search is not null);
        _search = null;
        _horizon = 0;
        _context.Horizons.Abandon();
        return Ask(from: default);
    }

    private ICatchUpStage After(CatchUpFetch fetch)
    {
        if (fetch.HasFailed)
        {
            return Ask(fetch.Page.From);
        }
        if (fetch.Page.Following is { } following)
        {
            return Ask(following);
        }
        if (_search is not null && _search.TryAdvance())
        {
            return Ask(from: default);
        }
        return new Syncing(_context.Acceptor.NewestRecord);
    }

    /// <summary>The journal wakes the actor.</summary>
    private sealed record Syncing(ulong LastRecord) : ICatchUpStage
    {
        public Instant Next => Instant.Never;
    }
}
