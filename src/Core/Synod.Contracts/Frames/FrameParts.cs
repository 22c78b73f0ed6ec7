namespace Synod.Contracts.Frames;

/// <summary>
/// A frame in two parts. So each layer can put its header before a long content, without a copy of that content.
/// </summary>
internal readonly ref struct FrameParts(ReadOnlySpan<byte> head, ReadOnlySpan<byte> tail)
{
    public ReadOnlySpan<byte> Head { get; } = head;

    public ReadOnlySpan<byte> Tail { get; } = tail;

    public int Length => Head.Length + Tail.Length;

    public void CopyTo(Span<byte> into)
    {
        Head.CopyTo(into);
        Tail.CopyTo(into[Head.Length..]);
    }
}
