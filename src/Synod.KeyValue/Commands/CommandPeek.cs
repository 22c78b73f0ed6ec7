namespace Synod.KeyValue.Commands;

/// <summary>Recognizes commands by their first bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CommandPeek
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

    /// <summary>The key of a put, or the first one of a deletion; empty for other commands.</summary>
    internal static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        return reader.Begin() switch
        {
            CommandKind.Put => reader.Put().Key,
            CommandKind.DeleteRange => reader.DeleteRange().Key,
            _ => default,
        };
    }
}
