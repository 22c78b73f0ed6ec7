using System.Buffers;

namespace Synod.Api.Redis.Protocol;

/// <summary>
/// Collects an answer in memory. A short command can have a very long answer, for example when it names the same field
/// many times, so the length is limited.
/// </summary>
/// <param name="bytesMax">The longest answer.</param>
internal sealed class AnswerBuffer(int bytesMax) : IBufferWriter<byte>
{
    /// <summary>A longer answer does not leave its memory to the next one.</summary>
    private const int ReusedBytesMax = 256 * 1024;

    private ArrayBufferWriter<byte> _bytes = new();

    /// <summary>The answer.</summary>
    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    /// <summary>Begins the next answer.</summary>
    public void Clear()
    {
        if (_bytes.Capacity > ReusedBytesMax)
        {
            _bytes = new ArrayBufferWriter<byte>();
        }
        _bytes.ResetWrittenCount();
    }

    /// <inheritdoc/>
    /// <exception cref="AnswerTooLongException">The answer exceeds the limit.</exception>
    public void Advance(int count)
    {
        _bytes.Advance(count);
        if (_bytes.WrittenCount > bytesMax)
        {
            throw new AnswerTooLongException();
        }
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0) => _bytes.GetMemory(sizeHint);

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => _bytes.GetSpan(sizeHint);
}

/// <summary>The answer to a command exceeds its limit.</summary>
internal sealed class AnswerTooLongException : Exception;
