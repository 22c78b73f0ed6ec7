using System.Runtime.InteropServices;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Import.Values;

internal sealed class DumpedString : DumpedValue
{
    /// <summary>The longest string of a register.</summary>
    public const int BytesMax = 1 << 20;

    private List<byte>? _bytes;

    public override ValueKind Kind => ValueKind.String;

    public override bool IsEmpty => _bytes is null;

    public override IEnumerable<byte[]> Words => _bytes is null ? [] : [[.. _bytes]];

    public override bool TryApply(string command, byte[][] arguments)
    {
        switch (command, arguments)
        {
            case ("set", [var value]):
                _bytes = new List<byte>(value);
                return true;
            case ("append", [var value]):
                (_bytes ??= []).AddRange(value);
                return true;
            case ("setrange", [var start, [_, ..] value])
                when Numbers.TryRead(start, out long offset) && offset >= 0 && offset <= BytesMax - value.Length:
                _bytes ??= [];
                _bytes.AddRange(new byte[Math.Max(offset + value.Length - _bytes.Count, 0)]);
                value.CopyTo(CollectionsMarshal.AsSpan(_bytes)[(int)offset..]);
                return true;
            default:
                return false;
        }
    }
}
