using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Versions;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Streaming;

/// <summary>Writes the response to a transaction with a <see cref="DeferredRange"/>, in several turns.</summary>
internal sealed class SlicedTxnAnswer : IDisposable
{
    private readonly OrderedStore _store;
    private readonly PooledBuffer _answer;
    private readonly VersionHold _hold;
    private readonly IEnumerator<(bool IsSorting, bool HasBegun)> _slices;

    private SlicedTxnAnswer(
        TxnOutcome txn, ResponseHeader header, OrderedStore store, PooledBuffer answer, VersionHold? older)
    {
        (_store, _answer, _hold) = (store, answer, older?.AddUser() ?? store.Holds.Take());
        _slices = WriteFrame(txn, header).GetEnumerator();
    }

    /// <summary>Whether writes have taken the space of its versions, or a snapshot has replaced the store.</summary>
    public bool IsRevoked => _hold.IsRevoked;

    /// <summary>
    /// Returns null if the outcome is complete and needs no <paramref name="older"/> hold for its versions. Call it
    /// before the next command.
    /// </summary>
    public static SlicedTxnAnswer? Of(
        StoreOutcome outcome, OrderedStore store, PooledBuffer answer, in HeaderFields fields,
        VersionHold? older = null) =>
        (outcome is ErrorOutcome error ? error.Uncopied : outcome) is TxnOutcome txn
        && (older is not null || DeferredRange.IsIn(txn))
            ? new(txn, fields.Header(txn.Revision), store, answer, older) : null;

    /// <summary>Writes the next slice. Unless it was the last one, the read runs again in a later turn.</summary>
    public bool TryFinish(ReadRequest read, ReadSlices slices)
    {
        if (!_slices.MoveNext())
        {
            return true;
        }
        slices.Pause(read, _slices.Current.IsSorting, wasResumed: _slices.Current.HasBegun);
        return false;
    }

    public void Dispose()
    {
        _slices.Dispose();
        _hold.Release();
    }

    private IEnumerable<(bool, bool)> WriteFrame(TxnOutcome txn, ResponseHeader header)
    {
        var frame = AnswerWriter.BeginFrame(_answer);
        foreach (var pause in Write(txn, header))
        {
            yield return pause;
        }
        AnswerWriter.EndFrame(_answer, frame);
    }

    private IEnumerable<(bool, bool)> Write(TxnOutcome txn, ResponseHeader header)
    {
        new TxnResponse { Header = header, Succeeded = txn.Succeeded }.WriteTo(_answer);
        foreach (var outcome in txn.Responses)
        {
            if (!DeferredRange.IsIn(outcome))
            {
                LargeOutcomes.WriteOperation(_answer, outcome, _store, _hold);
                continue;
            }
            var (nested, inner) = (outcome as TxnOutcome, OutcomeAnswers.InnerHeader(outcome));
            var operation = LargeOutcomes.Begin(_answer, TxnResponse.ResponsesFieldNumber);
            var response = LargeOutcomes.Begin(
                _answer, nested is null ? ResponseOp.ResponseRangeFieldNumber : ResponseOp.ResponseTxnFieldNumber);
            foreach (var pause in nested is null ? Write((DeferredRange)outcome, inner) : Write(nested, inner))
            {
                yield return pause;
            }
            LargeOutcomes.End(_answer, response);
            LargeOutcomes.End(_answer, operation);
        }
    }

    private IEnumerable<(bool, bool)> Write(DeferredRange range, ResponseHeader header)
    {
        yield return (range.Scan.IsSorting, false);
        while (!TryRead(range))
        {
            yield return (range.Scan.IsSorting, true);
        }
        var result = range.Scan.Result;
        new RangeResponse { Header = header, Count = result.Count, More = result.More }.WriteTo(_answer);
    }

    private bool TryRead(DeferredRange range)
    {
        var query = range.Query;
        var sink = new AnswerKeys(_answer, _store, RangeResponse.KvsFieldNumber, query.KeysOnly, _hold);
        return range.Scan.TryFinish(query, ref sink, _store.Slices.StepsMax);
    }
}
