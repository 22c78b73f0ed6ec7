using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Scans;

namespace Synod.Registers.Repair;

/// <summary>The stage of a pass that asks the peers what they hold, until a quorum has answered.</summary>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="search">Has the ranges of hashes to ask for. Null asks for a page of keys instead.</param>
/// <param name="from">The first key of that page.</param>
/// <param name="horizon">The round that the peers promise in all registers before they answer; 0 for none.</param>
internal sealed class CatchUpQuestion(
    RegisterContext context, RangeSearch? search, ReadOnlyMemory<byte> from, ulong horizon) : ICatchUpStage
{
    private const int PageKeys = 2048;

    private readonly ScanPage?[] _pages = new ScanPage?[context.Configuration.Voters.Count];
    private readonly RangeAnswer?[] _answers = new RangeAnswer?[context.Configuration.Voters.Count];
    private readonly Repetitions _repetitions = new(context.Configuration);

    public ulong Ticket { get; } = context.DrawTicket() | RegisterCatchUp.TicketFlag;

    public Instant Next { get; private set; }

    public bool HasQuorum =>
        context.Configuration.Quorums.IsPhase1Quorum(ScanExchange.ReportersOf(_pages).With(OwnPlace));

    private int OwnPlace => context.Configuration.PlaceOf(context.Self);

    public void Send() => SendTo(_repetitions.Begin(context));

    public void RepeatIfDue()
    {
        if (context.Now >= Next)
        {
            SendTo(_repetitions.Repeat(context));
        }
    }

    /// <returns>False if the question was not for a page.</returns>
    public bool TryTake(NodeId peer, ScanPage page)
    {
        if (search is not null)
        {
            return false;
        }
        _pages[context.Configuration.PlaceOf(peer)] = page;
        return true;
    }

    /// <returns>False if the question was not for these ranges.</returns>
    public bool TryTake(NodeId peer, RangeAnswer answer)
    {
        if (search is null || !answer.Fits(search.Asked))
        {
            return false;
        }
        var place = context.Configuration.PlaceOf(peer);
        _answers[place] = answer;
        _pages[place] = answer.Page;
        return true;
    }

    /// <summary>Finds the newest state of each listed register, and tells the search which ranges differ.</summary>
    /// <returns>Null if a node can neither list nor divide a range.</returns>
    public MergedPage? TryMerge()
    {
        Check.That(HasQuorum);
        // A peer with a horizon can have removed registers, so those of this acceptor count too.
        List<ScanEntry>? held = Array.Exists(_pages, static page => page?.Horizon > 0) ? [] : null;
        if (search is not null && !search.TryCompare([.. _answers.OfType<RangeAnswer>()], held))
        {
            return null;
        }
        if (held is not null)
        {
            _pages[OwnPlace] = OwnPageOf(held);
        }
        List<ScanEntry> entries = [];
        var position = new int[_pages.Length];
        while (ScanExchange.TryLowest(_pages, position, out var key))
        {
            entries.Add(TakeNewest(key, position));
        }
        return MergedPage.Of(_pages, from, entries);
    }

    private void SendTo(MemberSet receivers)
    {
        Next = context.Now + context.Options.ResendAfter;
        if (search is null)
        {
            Check.That(horizon == 0);
            MessageWriter.Scan(context.Outbox, Ticket, default, from.Span, PageKeys);
            context.Outbox.Send(receivers, after: 0);
        }
        else
        {
            MessageWriter.Compare(context.Outbox, Ticket, search.Asked, horizon);
            context.Outbox.Send(receivers.Intersect(context.Peers.Connected), after: 0);
        }
    }

    /// <param name="held">The registers that the search has listed; empty without a search.</param>
    private ScanPage OwnPageOf(List<ScanEntry> held)
    {
        var isLast = true;
        if (search is null)
        {
            isLast = context.Acceptor.List(default, from.Span, PageKeys, ScanExchange.PageBytesMax, held);
        }
        held.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
        return new ScanPage(held, isLast);
    }

    /// <summary>Moves all pages past a key.</summary>
    private ScanEntry TakeNewest(ReadOnlyMemory<byte> key, int[] position)
    {
        var removed = RemovalOf(key, position);
        var newest = ScanExchange.TakeNewest(_pages, position, key, out _);
        if (removed > newest.Accepted)
        {
            newest = new ScanEntry(key, removed, HasPayload: false);
        }
        // A horizon must not stand in for a tombstone that still exists, because that has the record of its change.
        return newest with { HasPayload = newest.HasPayload || horizon != 0 };
    }

    /// <summary>For a key of the own page: the highest horizon of the peers that lack it, as a ballot.</summary>
    private Ballot RemovalOf(ReadOnlyMemory<byte> key, int[] position)
    {
        if (!Has(OwnPlace))
        {
            return Ballot.None;
        }
        var highest = 0UL;
        for (var place = 0; place < _pages.Length; place++)
        {
            if (_pages[place] is { } page && !Has(place))
            {
                highest = Math.Max(highest, page.Horizon);
            }
        }
        return new RegisterFloor(highest).Absent.Promised;

        bool Has(int place) => _pages[place] is { } page && position[place] < page.Entries.Count
            && page.Entries[position[place]].Key.Span.SequenceEqual(key.Span);
    }
}
