namespace Synod.KeyValue.Commands;

/// <summary>Recognizes commands by their first bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CommandPeek
{
    /// <summary>Whether a well-formed command is a compaction.</summary>
    public static bool IsCompaction(ReadOnlySpan<byte> command) =>
        new CommandReader(command).Begin() == CommandKind.Compact;
}
