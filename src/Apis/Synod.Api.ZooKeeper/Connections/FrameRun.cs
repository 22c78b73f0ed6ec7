using System.Buffers;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;

namespace Synod.Api.ZooKeeper.Connections;

/// <summary>The complete requests at the start of a buffer.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Bytes">Their bytes.</param>
/// <param name="NextBytes">The length that the frame after them states; null if that has not arrived.</param>
/// <param name="IsAuth">
/// Whether it is one auth request. That comes alone, because a login must precede the rest.
/// </param>
internal readonly record struct FrameRun(int Count, int Bytes, int? NextBytes, bool IsAuth)
{
    public static FrameRun In(ReadOnlySequence<byte> buffer, int requestBytesMax)
    {
        var reader = new SequenceReader<byte>(buffer);
        for (var count = 0; ; count++)
        {
            var bytes = (int)reader.Consumed;
            if (!reader.TryReadBigEndian(out int length))
            {
                return new(count, bytes, null, false);
            }
            if (length < Request.HeaderBytes || length > requestBytesMax || length > reader.Remaining)
            {
                return new(count, bytes, length, false);
            }
            reader.Advance(sizeof(int));
            reader.TryReadBigEndian(out int op);
            reader.Advance(length - Request.HeaderBytes);
            if ((OpCode)op == OpCode.Auth)
            {
                return count == 0 ? new(1, (int)reader.Consumed, null, true) : new(count, bytes, length, false);
            }
        }
    }
}
