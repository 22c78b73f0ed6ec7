using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Streaming;
using Synod.KeyValue;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Protocol;

/// <summary>Writes the responses to commands.</summary>
internal static class KvAnswers
{
    /// <summary>Writes the response frame, or returns the error.</summary>
    public static GrpcStatus Write(
        StoreOutcome outcome, OrderedStore store, PooledBuffer answer, in HeaderFields headerFields)
    {
        switch (outcome)
        {
            case ErrorOutcome { Uncopied: { } uncopied }:
                return Write(uncopied, store, answer, headerFields);
            case ErrorOutcome error:
                return StoreErrors.StatusOf(error.Error);
            case PutOutcome { Previous: null, Versions: null }:
                // By far the most frequent response. It contains only a header.
                answer.ExpectFewBytes();
                var frame = AnswerWriter.BeginFrame(answer);
                AnswerWriter.Header(answer, headerFields, outcome.Revision);
                AnswerWriter.EndFrame(answer, frame);
                return GrpcStatus.Ok;
            case var _ when LargeOutcomes.IsLarge(outcome):
                var start = AnswerWriter.BeginFrame(answer);
                LargeOutcomes.Write(answer, outcome, headerFields.Header(outcome.Revision), store);
                AnswerWriter.EndFrame(answer, start);
                return GrpcStatus.Ok;
            case PutOutcome put:
                AnswerWriter.Frame(answer, OutcomeAnswers.Answer(put, headerFields.Header(outcome.Revision)));
                return GrpcStatus.Ok;
            case DeleteOutcome delete:
                AnswerWriter.Frame(answer, OutcomeAnswers.Answer(delete, headerFields.Header(outcome.Revision)));
                return GrpcStatus.Ok;
            case TxnOutcome txn:
                AnswerWriter.Frame(answer, OutcomeAnswers.Answer(txn, headerFields.Header(outcome.Revision)));
                return GrpcStatus.Ok;
            case CompactOutcome:
                AnswerWriter.Frame(answer, new CompactionResponse { Header = headerFields.Header(outcome.Revision) });
                return GrpcStatus.Ok;
            default:
                return new GrpcStatus(GrpcCode.Internal, $"etcdserver: no answer for {outcome.GetType().Name}");
        }
    }
}
