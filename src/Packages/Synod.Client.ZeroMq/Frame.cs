using System.Globalization;
using System.Text;

namespace Synod.Client.ZeroMq;

/// <summary>
/// One frame of a request or an answer. Texts become UTF-8 and numbers become decimal digits, as the protocol wants it.
/// </summary>
/// <param name="bytes">The bytes of the frame.</param>
public readonly struct Frame(ReadOnlyMemory<byte> bytes)
{
    /// <summary>The bytes of the frame.</summary>
    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    /// <summary>Creates a frame from a text.</summary>
    public static implicit operator Frame(string text) => new(Encoding.UTF8.GetBytes(text));

    /// <summary>Creates a frame from bytes.</summary>
    public static implicit operator Frame(byte[] bytes) => new(bytes);

    /// <summary>Creates a frame from a number.</summary>
    public static implicit operator Frame(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Reads the frame as a number.</summary>
    public static explicit operator long(Frame frame) => frame.ToInt64();

    /// <summary>Reads the frame as a number.</summary>
    /// <exception cref="FormatException">It is not a number.</exception>
    public long ToInt64() => long.Parse(Bytes.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    /// <summary>Reads the frame as a text.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Bytes.Span);
}
