using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Commands;

/// <summary>Recognizes commands by their first bytes.</summary>
internal static class CommandPeek
{
    /// <summary>Whether a well-formed command is a compaction.</summary>
    public static bool IsCompaction(ReadOnlySpan<byte> command) =>
        new CommandReader(command).Begin() == CommandKind.Compact;

    /// <summary>The revision of a compaction.</summary>
    internal static long CompactedBy(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        reader.Begin();
        return reader.Compact();
    }

    /// <summary>The keys of a put or a deletion, or the first that a transaction names; otherwise none.</summary>
    internal static KeyInterval KeysOf(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        for (var kind = reader.Begin(); !reader.IsMalformed; kind = reader.Kind())
        {
            switch (kind)
            {
                case CommandKind.Put:
                    return new(reader.Put().Key, default);
                case CommandKind.DeleteRange:
                    var delete = reader.DeleteRange();
                    return new(delete.Key, delete.RangeEnd);
                case CommandKind.Range:
                    var range = reader.Range();
                    return new(range.Key, range.RangeEnd);
                case CommandKind.Txn when reader.Txn().Comparisons > 0:
                    var comparison = reader.Compare();
                    return new(comparison.Key, comparison.RangeEnd);
                case not CommandKind.Txn:
                    return default;
            }
        }
        return default;
    }
}
