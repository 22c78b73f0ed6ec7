using System.Text.Unicode;
using MessagePack;

namespace Synod.Api.Zeo.Protocol;

/// <summary>
/// The map that a client adds to a transaction. Other clients get it back in the history. If they could not decode it,
/// they could not read that part of the history again.
/// </summary>
internal static class ZeoExtension
{
    /// <summary>Python's decoder allows 511 levels, and an answer adds some.</summary>
    private const int DepthMax = 505;

    /// <summary>Why a client could not decode an extension, or null.</summary>
    /// <param name="extension">A complete value, or nothing.</param>
    public static string? ProblemOf(ReadOnlyMemory<byte> extension)
    {
        var reader = new MessagePackReader(extension);
        return extension.IsEmpty || TrySkip(ref reader, 0)
            ? null
            : "the extension of the transaction needs texts or bytes as keys, texts in UTF-8, plain values, "
                + $"and at most {DepthMax} levels";
    }

    private static bool TrySkip(ref MessagePackReader reader, int depth)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.String:
                return Utf8.IsValid(reader.ReadRaw(reader.ReadStringHeader()));
            case MessagePackType.Array or MessagePackType.Map:
                var isMap = reader.NextMessagePackType == MessagePackType.Map;
                var isValid = depth < DepthMax;
                for (var left = isMap ? reader.ReadMapHeader() : reader.ReadArrayHeader(); isValid && left > 0; left--)
                {
                    isValid = (!isMap || TrySkipKey(ref reader)) && TrySkip(ref reader, depth + 1);
                }
                return isValid;
            case MessagePackType.Extension:
                return false;
            default:
                reader.Skip();
                return true;
        }
    }

    private static bool TrySkipKey(ref MessagePackReader reader) =>
        reader.NextMessagePackType is MessagePackType.String or MessagePackType.Binary && TrySkip(ref reader, 0);
}
