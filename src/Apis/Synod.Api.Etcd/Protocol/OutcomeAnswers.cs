using Google.Protobuf;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Protocol;

/// <summary>
/// Converts outcomes of commands into responses. Outcomes own their bytes, so the bytes are not copied again.
/// </summary>
internal static class OutcomeAnswers
{
    public static PutResponse Answer(PutOutcome outcome, ResponseHeader header) =>
        new() { Header = header, PrevKv = outcome.Previous is null ? null : KeyValueOf(outcome.Previous) };

    public static DeleteRangeResponse Answer(DeleteOutcome outcome, ResponseHeader header)
    {
        var answer = new DeleteRangeResponse { Header = header, Deleted = outcome.Deleted };
        foreach (var previous in outcome.Previous)
        {
            answer.PrevKvs.Add(KeyValueOf(previous));
        }
        return answer;
    }

    public static TxnResponse Answer(TxnOutcome outcome, ResponseHeader header)
    {
        var answer = new TxnResponse { Header = header, Succeeded = outcome.Succeeded };
        foreach (var response in outcome.Responses)
        {
            answer.Responses.Add(OperationAnswer(response));
        }
        return answer;
    }

    private static RangeResponse Answer(RangeOutcome outcome, ResponseHeader header)
    {
        var answer = new RangeResponse { Header = header, Count = outcome.Count, More = outcome.More };
        foreach (var keyValue in outcome.KeyValues)
        {
            answer.Kvs.Add(KeyValueOf(keyValue));
        }
        return answer;
    }

    /// <summary>
    /// As in etcd, headers within a transaction contain only the revision, and those of nested transactions nothing.
    /// </summary>
    public static ResponseHeader InnerHeader(StoreOutcome outcome) =>
        new() { Revision = outcome is TxnOutcome ? 0 : outcome.Revision };

    public static ResponseOp OperationAnswer(StoreOutcome outcome)
    {
        var header = InnerHeader(outcome);
        return outcome switch
        {
            PutOutcome put => new ResponseOp { ResponsePut = Answer(put, header) },
            DeleteOutcome delete => new ResponseOp { ResponseDeleteRange = Answer(delete, header) },
            RangeOutcome range => new ResponseOp { ResponseRange = Answer(range, header) },
            TxnOutcome txn => new ResponseOp { ResponseTxn = Answer(txn, header) },
            _ => throw new InvalidOperationException($"No operation has the outcome {outcome.GetType().Name}."),
        };
    }

    public static Synod.Protocol.Etcd.KeyValue KeyValueOf(StoredKeyValue stored) => new()
    {
        Key = UnsafeByteOperations.UnsafeWrap(stored.Key),
        Value = UnsafeByteOperations.UnsafeWrap(stored.Value),
        CreateRevision = stored.CreateRevision,
        ModRevision = stored.ModRevision,
        Version = stored.Version,
        Lease = stored.Lease,
    };
}
