namespace Synod.Api.S3.Protocol;

/// <summary>Counts the bytes of long XML answers that wait for their clients.</summary>
internal sealed class AnswerBudget(long bytesMax)
{
    private long _bytes;

    public bool IsSpent => Interlocked.Read(ref _bytes) >= bytesMax;

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
