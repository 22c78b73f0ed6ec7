using Synod.Storage.Disks;

namespace Synod.Storage.Format;

/// <summary>Names of the journal's files: segments are <c>journal-0000000000000001</c> and so on.</summary>
internal static class SegmentName
{
    internal const string MarkFile = FileDisk.MarkFile;

    private const string Prefix = "journal-";

    internal static string Of(ulong segment) => NumberedName.Of(Prefix, segment);

    internal static bool TryParse(string name, out ulong segment) => NumberedName.TryParse(Prefix, name, out segment);
}
