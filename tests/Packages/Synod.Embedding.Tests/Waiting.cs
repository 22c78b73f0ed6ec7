namespace Synod.Embedding.Tests;

/// <summary>Time limits that only a test that hangs reaches.</summary>
internal static class Waiting
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static CancellationToken Deadline => new CancellationTokenSource(Limit).Token;

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        var deadline = Deadline;
        while (!await condition())
        {
            await Task.Delay(5, deadline);
        }
    }
}
