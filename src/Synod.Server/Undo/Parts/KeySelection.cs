using System.Text;
using Synod.Client;

namespace Synod.Server.Undo.Parts;

/// <summary>The keys of <c>--prefix</c> or <c>--exact</c>, for etcd and for Redis.</summary>
internal sealed record KeySelection(string Text, bool IsPrefix)
{
    public byte[] Bytes { get; } = Encoding.UTF8.GetBytes(Text);

    public KeyRange Range => IsPrefix ? KeyRange.Prefix(Text) : KeyRange.One(Text);

    public bool Includes(ReadOnlySpan<byte> key) => IsPrefix ? key.StartsWith(Bytes) : key.SequenceEqual(Bytes);

    public override string ToString() => IsPrefix ? $"keys with the prefix {Text}" : $"key {Text}";
}
