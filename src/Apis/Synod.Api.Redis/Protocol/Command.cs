using System.Buffers.Binary;

namespace Synod.Api.Redis.Protocol;

/// <summary>
/// A command as one array of bytes. The same bytes are the change of a register, so nodes exchange them too:
/// <list type="bullet">
/// <item>1 byte: the version of the protocol for the answer, 2 or 3, plus 16 times
/// <see cref="Arguments.Halvings"/>;</item>
/// <item>8 bytes: the time at which the command arrived, in Unix milliseconds;</item>
/// <item>4 bytes: the number of arguments; then 4 bytes for the end of each; then the arguments.</item>
/// </list>
/// </summary>
internal readonly struct Command(byte[] bytes)
{
    /// <summary>All bytes.</summary>
    public byte[] Bytes => bytes;

    /// <summary>The arguments.</summary>
    public Arguments Arguments => new(bytes);

    /// <summary>Copies the command that a parser has found.</summary>
    public static Command From(RespParser parser, ReadOnlySpan<byte> input, int protocol, long now)
    {
        var length = 0;
        for (var i = 0; i < parser.Count; i++)
        {
            length += parser.Argument(input, i).Length;
        }
        var writer = new CommandBuilder(parser.Count, length, protocol, now);
        for (var i = 0; i < parser.Count; i++)
        {
            writer.Add(parser.Argument(input, i));
        }
        return writer.Command;
    }

    /// <summary>Creates a command from its arguments.</summary>
    public static Command Of(int protocol, long now, params IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var writer = new CommandBuilder(
            arguments.Count, arguments.Sum(argument => argument.Length), protocol, now);
        foreach (var argument in arguments)
        {
            writer.Add(argument.Span);
        }
        return writer.Command;
    }

    /// <summary>Copies a change, and sets its <see cref="Arguments.Halvings"/>.</summary>
    public static byte[] WithHalvings(ReadOnlySpan<byte> change, int halvings) =>
        [(byte)(new Arguments(change).Protocol | (halvings << 4)), .. change[1..]];

    /// <summary>Returns an argument as memory that the caller can keep.</summary>
    public ReadOnlyMemory<byte> Memory(int index)
    {
        var (start, length) = Arguments.PlaceOf(index);
        return bytes.AsMemory(start, length);
    }
}

/// <summary>Writes the bytes of a <see cref="Command"/>.</summary>
internal struct CommandBuilder
{
    private readonly byte[] _bytes;
    private int _index;
    private int _end;

    public CommandBuilder(int count, int argumentBytes, int protocol, long now)
    {
        _end = Arguments.HeaderBytes + (4 * count);
        _bytes = GC.AllocateUninitializedArray<byte>(_end + argumentBytes);
        _bytes[0] = (byte)protocol;
        BinaryPrimitives.WriteInt64LittleEndian(_bytes.AsSpan(1), now);
        BinaryPrimitives.WriteInt32LittleEndian(_bytes.AsSpan(9), count);
    }

    public readonly Command Command => new(_bytes);

    public void Add(ReadOnlySpan<byte> argument)
    {
        argument.CopyTo(_bytes.AsSpan(_end));
        End(argument.Length);
    }

    /// <summary>Adds a text in which each character is a byte.</summary>
    public void Add(string argument) => End(System.Text.Encoding.Latin1.GetBytes(argument, _bytes.AsSpan(_end)));

    private void End(int length)
    {
        _end += length;
        BinaryPrimitives.WriteInt32LittleEndian(_bytes.AsSpan(Arguments.HeaderBytes + (4 * _index++)), _end);
    }
}
