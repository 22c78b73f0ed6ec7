using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Versions;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Streaming;

/// <summary>Writes the responses to commands whose outcomes name <see cref="StoreOutcome.Versions"/>.</summary>
internal static class LargeOutcomes
{
    /// <summary>A length is known only after its message, so it always gets this many bytes.</summary>
    private const int LengthBytes = 5;

    public static bool IsLarge(StoreOutcome outcome) =>
        outcome.Versions is not null || (outcome is TxnOutcome txn && txn.Responses.Any(IsLarge));

    /// <summary>Writes a message. Its keys follow its other fields, because protobuf permits any order.</summary>
    public static void Write(
        PooledBuffer answer, StoreOutcome outcome, ResponseHeader header, OrderedStore store, VersionHold? hold = null)
    {
        switch (outcome)
        {
            case TxnOutcome txn:
                new TxnResponse { Header = header, Succeeded = txn.Succeeded }.WriteTo(answer);
                foreach (var response in txn.Responses)
                {
                    WriteOperation(answer, response, store, hold);
                }
                break;
            case RangeOutcome { Versions: { } versions } range:
                new RangeResponse { Header = header, Count = range.Count, More = range.More }.WriteTo(answer);
                WriteKeys(answer, RangeResponse.KvsFieldNumber, versions, store, hold);
                break;
            case DeleteOutcome { Versions: { } versions } delete:
                new DeleteRangeResponse { Header = header, Deleted = delete.Deleted }.WriteTo(answer);
                WriteKeys(answer, DeleteRangeResponse.PrevKvsFieldNumber, versions, store, hold);
                break;
            default:
                new PutResponse { Header = header }.WriteTo(answer);
                WriteKeys(answer, PutResponse.PrevKvFieldNumber, outcome.Versions!, store, hold);
                break;
        }
    }

    public static void WriteOperation(PooledBuffer answer, StoreOutcome outcome, OrderedStore store, VersionHold? hold)
    {
        var operation = Begin(answer, TxnResponse.ResponsesFieldNumber);
        if (IsLarge(outcome))
        {
            var response = Begin(answer, outcome switch
            {
                RangeOutcome => ResponseOp.ResponseRangeFieldNumber,
                DeleteOutcome => ResponseOp.ResponseDeleteRangeFieldNumber,
                PutOutcome => ResponseOp.ResponsePutFieldNumber,
                _ => ResponseOp.ResponseTxnFieldNumber,
            });
            Write(answer, outcome, OutcomeAnswers.InnerHeader(outcome), store, hold);
            End(answer, response);
        }
        else
        {
            OutcomeAnswers.OperationAnswer(outcome).WriteTo(answer);
        }
        End(answer, operation);
    }

    private static void WriteKeys(
        PooledBuffer answer, int field, OutcomeVersions versions, OrderedStore store, VersionHold? hold)
    {
        var keys = new AnswerKeys(answer, store, field, versions.WithoutValues, hold);
        foreach (var number in versions.Numbers)
        {
            keys.Take(store.KeyOf(number, versions.WithoutValues));
        }
    }

    public static (int Offset, long Start) Begin(PooledBuffer answer, int field)
    {
        ProtobufWriter.Varint(answer, ((ulong)field << 3) | (ulong)WireType.LengthDelimited);
        answer.Append(LengthBytes);
        return (answer.Length - LengthBytes, answer.TotalLength);
    }

    public static void End(PooledBuffer answer, (int Offset, long Start) message)
    {
        var length = answer.TotalLength - message.Start;
        var bytes = answer.At(message.Offset, LengthBytes);
        for (var index = 0; index < LengthBytes; index++, length >>= 7)
        {
            bytes[index] = (byte)((length & 0x7f) | (index < LengthBytes - 1 ? 0x80L : 0));
        }
    }
}
