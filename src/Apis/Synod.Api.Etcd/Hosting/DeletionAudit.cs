using System.Globalization;
using Synod.Api.Etcd.Protocol;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Gives each deletion of a range an audit line, also inside a transaction.</summary>
internal static class DeletionAudit
{
    private const string Action = "DeleteRange";

    /// <summary>Records the deletions that a command has made, each with its count and its revision.</summary>
    public static void Record(in AuditClient client, ReadOnlySpan<byte> command, StoreOutcome outcome)
    {
        if (outcome is ErrorOutcome { Uncopied: null } refused)
        {
            // Without the answer, the branch that has run is not known.
            var result = refused.Error == StoreError.DoneWithoutAnswer
                ? AuditResult.Unknown
                : CallAudit.ResultOf(StoreErrors.StatusOf(refused.Error));
            Record(client, command, result);
            return;
        }
        var reader = new CommandReader(command);
        Visit(client, reader.Begin(), ref reader, (outcome as ErrorOutcome)?.Uncopied ?? outcome, otherwise: null);
    }

    /// <summary>Records the deletions of all branches of a command that has no outcome.</summary>
    public static void Record(in AuditClient client, ReadOnlySpan<byte> command, AuditResult result)
    {
        // The dispatcher records the denials of all calls.
        if (result != AuditResult.Denied)
        {
            var reader = new CommandReader(command);
            Visit(client, reader.Begin(), ref reader, outcome: null, result);
        }
    }

    /// <param name="client">The caller.</param>
    /// <param name="kind">The kind of the next operation.</param>
    /// <param name="reader">Is after that operation at the end.</param>
    /// <param name="outcome">The outcome of the operation; null if it has not run, or that is unknown.</param>
    /// <param name="otherwise">The result of a deletion without an outcome; null for no line.</param>
    private static void Visit(
        in AuditClient client, CommandKind kind, ref CommandReader reader, StoreOutcome? outcome,
        AuditResult? otherwise)
    {
        switch (kind)
        {
            case CommandKind.Put:
                reader.Put();
                break;
            case CommandKind.Range:
                reader.Range();
                break;
            case CommandKind.DeleteRange:
                var delete = reader.DeleteRange();
                RecordOne(client, new KeyInterval(delete.Key, delete.RangeEnd), outcome as DeleteOutcome, otherwise);
                break;
            case CommandKind.Txn:
                VisitTransaction(client, ref reader, outcome as TxnOutcome, otherwise);
                break;
        }
    }

    private static void VisitTransaction(
        in AuditClient client, ref CommandReader reader, TxnOutcome? outcome, AuditResult? otherwise)
    {
        var shape = reader.Txn();
        for (var index = 0; index < shape.Comparisons; index++)
        {
            reader.Compare();
        }
        var firstRun = outcome is { Succeeded: false } ? shape.Success : 0;
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            var hasRun = index >= firstRun && index - firstRun < outcome?.Responses.Count;
            Visit(client, reader.Kind(), ref reader, hasRun ? outcome!.Responses[index - firstRun] : null, otherwise);
        }
    }

    private static void RecordOne(in AuditClient client, KeyInterval keys, DeleteOutcome? done, AuditResult? otherwise)
    {
        if (keys.IsPoint)
        {
            return;
        }
        if (done is not null)
        {
            var subject = CallAudit.SubjectOf(keys).And("deleted", done.Deleted.ToString(CultureInfo.InvariantCulture))
                .And("revision", done.Revision.ToString(CultureInfo.InvariantCulture));
            client.RecordDeletion(Action, subject, AuditResult.Done);
        }
        else if (otherwise is { } result)
        {
            client.RecordDeletion(Action, CallAudit.SubjectOf(keys), result);
        }
    }
}
