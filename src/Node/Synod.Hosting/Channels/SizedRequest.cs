using System.Buffers;
using Synod.Hosting.Limits;

namespace Synod.Hosting.Channels;

/// <summary>
/// A long request that states its length first. It is reserved as a whole, because otherwise incomplete requests could
/// wait for each other.
/// </summary>
/// <param name="length">Its bytes.</param>
/// <param name="budget">Counts the reservations of all clients.</param>
/// <param name="reserve">Waits for the memory of the request, and takes it.</param>
/// <param name="release">Returns that memory. After the read, that is left to the caller.</param>
internal sealed class SizedRequest(
    int length, ByteBudget budget, Func<CancellationToken, Task> reserve, Action release) : IOpenRequest
{
    private byte[] _bytes = [];
    private int _filled;

    public ByteBudget Budget => budget;

    public ReadOnlySpan<byte> Received => _bytes.AsSpan(0, _filled);

    public int MissingBytes => length - _filled;

    public bool LacksMemory => false;

    /// <exception cref="EndOfStreamException">The input ends before the request.</exception>
    public async Task<byte[]> ReadAsync(ClientChannel channel)
    {
        await ReserveAsync(length, channel.Ending).ConfigureAwait(false);
        while (MissingBytes > 0)
        {
            var reading = channel.ReadAsync(this);
            var hasWaited = !reading.IsCompleted;
            var read = await reading.ConfigureAwait(false);
            await channel.YieldAsync(read.Buffer.Length, hasWaited);
            var part = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MissingBytes));
            var count = (int)part.Length;
            part.CopyTo(_bytes.AsSpan(_filled));
            _filled += count;
            channel.Input.AdvanceTo(part.End);
            if (count == 0)
            {
                throw new EndOfStreamException();
            }
        }

        channel.EndRequest();
        return _bytes;
    }

    public void Release()
    {
        _bytes = [];
        _filled = 0;
        release();
    }

    public async Task ReserveAsync(int bytes, CancellationToken cancellation)
    {
        await reserve(cancellation).ConfigureAwait(false);
        _bytes = new byte[bytes];
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_bytes.AsSpan(_filled));
        _filled += bytes.Length;
    }
}
