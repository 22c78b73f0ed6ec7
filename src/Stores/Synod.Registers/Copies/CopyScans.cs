using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Repair;
using Synod.Registers.Requests;
using Synod.Registers.Scans;

namespace Synod.Registers.Copies;

/// <summary>
/// Serves the scans that have a <see cref="ScanShortcut"/>. One comparison runs at a time, for all scans that arrived
/// before it began. The <see cref="RequestInbox"/> limits their number.
/// </summary>
internal sealed class CopyScans(RegisterContext context, ScanExchange scans)
{
    /// <summary>
    /// Each count reads all doubtful keys. Above this sum, the other scans of a comparison run as ordinary ones.
    /// </summary>
    private const int ReadsMax = 32_768;

    private readonly List<ScanRequest> _waiting = [];
    private readonly List<ScanRequest> _served = [];
    private CopyComparison? _comparison;

    /// <summary>Without a pause after a failure, each page of a walk would wait for a further one.</summary>
    private Instant _pausesUntil = context.Now;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _comparison?.Next ?? (_waiting.Count > 0 ? context.Now : Instant.Never);

    /// <summary>
    /// While members change, a quorum can hold a dead value. Just after a start, the acceptor has not yet found the
    /// registers of transactions.
    /// </summary>
    private bool CanCompare => !context.IsChanging && context.Acceptor.HasRestored && context.Now >= _pausesUntil
        && CopyComparison.IsQuorum(context.Configuration, context.Peers.Reachable);

    public void Add(ScanRequest request)
    {
        if (request.Shortcut!.Begin() is { } copy)
        {
            scans.Complete(request, request.Shortcut.Answer(copy, request));
        }
        else
        {
            _waiting.Add(request); // The running comparison can have missed a write that ended before this request.
        }
    }

    /// <summary>Answers the question of a peer. Returns false if it is malformed.</summary>
    public bool TryAnswer(NodeId from, ulong ticket, ref ByteReader reader)
    {
        if (RangeAnswer.TryReadQuestion(ref reader) is not { } ranges)
        {
            return false;
        }
        // The answer counts as a report. A value that a power failure can still take away is not chosen.
        MessageWriter.Confirmed(context.Outbox, ticket, RangeAnswer.Of(context.Acceptor.Digests, ranges));
        context.Outbox.Send(from, context.Acceptor.NewestRecord);
        return true;
    }

    /// <summary>Takes the answer of a peer. Returns false if it is malformed.</summary>
    public bool TryTake(NodeId from, ulong ticket, ref ByteReader reader) =>
        RangeAnswer.TryRead(ref reader) is { } answer && (_comparison?.TryTake(from, ticket, answer) ?? true);

    /// <param name="persistedUpTo">The last durable record.</param>
    public void Turn(ulong persistedUpTo)
    {
        if (_comparison is null && _waiting.Count == 0)
        {
            return;
        }
        if (_comparison is { HasFailed: true })
        {
            _pausesUntil = context.Now + context.Options.RequestTimeout;
        }
        if (!CanCompare)
        {
            TakeAll().ForEach(scans.Add);
        }
        else if (_comparison is null)
        {
            Begin();
        }
        if (_comparison is { HasFailed: false } && _comparison.IsComplete(persistedUpTo))
        {
            Answer(_comparison.Copy);
        }
        _comparison?.RepeatIfDue();
    }

    /// <summary>Ends the comparison, and returns all scans.</summary>
    public List<ScanRequest> TakeAll()
    {
        List<ScanRequest> all = [.. _served, .. _waiting];
        _waiting.Clear();
        End();
        return all;
    }

    private void Begin()
    {
        _served.AddRange(_waiting);
        _waiting.Clear();
        _comparison = new CopyComparison(context);
        context.Acceptor.Index.Compared = _comparison.Copy;
    }

    private void Answer(OwnCopy copy)
    {
        // All pages come first, because the reads of one scan can change registers.
        var answered = Math.Min(_served.Count, ReadsMax / Math.Max(1, copy.Doubtful.Count));
        var pages = _served[..answered].ConvertAll(scan => (Scan: scan, Page: scan.Shortcut!.Answer(copy, scan)));
        var others = _served[answered..];
        End();
        pages.ForEach(each => scans.Complete(each.Scan, each.Page));
        others.ForEach(scans.Add);
    }

    private void End()
    {
        _served.Clear();
        _comparison = null;
        context.Acceptor.Index.Compared = null;
    }
}
