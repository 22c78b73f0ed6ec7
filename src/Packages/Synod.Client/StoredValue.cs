using System.Text;

namespace Synod.Client;

/// <summary>The bytes of a value. Texts (as UTF-8) and byte arrays convert to it.</summary>
/// <param name="Bytes">The bytes.</param>
public readonly record struct StoredValue(ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The text as UTF-8.</summary>
    public static implicit operator StoredValue(string text) => new(Encoding.UTF8.GetBytes(text));

    /// <summary>The bytes of an array, which must not change afterwards.</summary>
    public static implicit operator StoredValue(byte[] bytes) => new(bytes);

    /// <summary>The bytes, which must not change afterwards.</summary>
    public static implicit operator StoredValue(ReadOnlyMemory<byte> bytes) => new(bytes);

    /// <summary>Whether both values have the same bytes.</summary>
    public bool Equals(StoredValue other) => Bytes.Span.SequenceEqual(other.Bytes.Span);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Bytes.Span);
        return hash.ToHashCode();
    }

    /// <summary>The value as text.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Bytes.Span);
}
