using MessagePack;
using Synod.Objects.Transactions;

namespace Synod.Api.Zeo.Protocol;

/// <summary>Encodes the result of a vote: the changed objects, the conflicts, or an error.</summary>
internal static class VoteAnswer
{
    public static byte[] Of(ReadOnlyMemory<byte> request, VoteResult result) => result switch
    {
        VoteGranted granted =>
            ZeoMessage.Answer(request, (ref writer) => ZeoMessage.WriteIds(ref writer, granted.Changed)),
        VoteConflicts conflicts => ZeoMessage.Answer(
            request, (ref MessagePackWriter writer) => WriteConflicts(ref writer, conflicts.Conflicts)),
        _ => ZeoErrors.Refused(request, (VoteRefused)result),
    };

    private static void WriteConflicts(ref MessagePackWriter writer, IReadOnlyList<StoreConflict> conflicts)
    {
        writer.WriteArrayHeader(conflicts.Count);
        foreach (var conflict in conflicts)
        {
            writer.WriteMapHeader(3);
            ZeoMessage.WriteConflictEntries(ref writer, conflict.Oid, conflict.Newest, conflict.Seen);
            writer.WriteString("data");
            writer.WriteBinary(conflict.Data.Span);
        }
    }
}
