using System.Text;

namespace Synod.Paxos;

/// <summary>
/// Opaque bytes, compared by content. Empty bytes are an ordinary value. A missing value is null, or its ballot is
/// <see cref="Ballot.None"/>.
/// </summary>
/// <remarks>The memory must not be written after construction.</remarks>
public readonly struct Value(ReadOnlyMemory<byte> bytes) : IEquatable<Value>
{
    /// <summary>The content.</summary>
    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    /// <summary>The content as a span.</summary>
    public ReadOnlySpan<byte> Span => Bytes.Span;

    /// <summary>Length in bytes.</summary>
    public int Length => Bytes.Length;

    /// <summary>A value of UTF-8 text, for examples and tests.</summary>
    public static Value FromText(string text) => new(Encoding.UTF8.GetBytes(text));

    /// <summary>Equal content.</summary>
    public bool Equals(Value other) => Span.SequenceEqual(other.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is Value other && Equals(other);

    /// <summary>A hash of the content, the same in every process.</summary>
    public override int GetHashCode() => unchecked((int)Fnv1a.Of(Span));

    /// <summary>Equal content.</summary>
    public static bool operator ==(Value left, Value right) => left.Equals(right);

    /// <summary>Different content.</summary>
    public static bool operator !=(Value left, Value right) => !left.Equals(right);

    /// <inheritdoc/>
    public override string ToString() => Encoding.UTF8.GetString(Span);
}
