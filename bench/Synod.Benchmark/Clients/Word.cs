using System.Globalization;
using System.Text;

namespace Synod.Benchmark.Clients;

/// <summary>An argument of a request: bytes, a text, or the digits of a number.</summary>
internal readonly record struct Word(ReadOnlyMemory<byte> Bytes)
{
    public static implicit operator Word(ReadOnlyMemory<byte> bytes) => new(bytes);

    public static implicit operator Word(string text) => new(Encoding.UTF8.GetBytes(text));

    public static implicit operator Word(long number) => number.ToString(CultureInfo.InvariantCulture);
}
