using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Asserts how a change fails.</summary>
internal static class Failing
{
    /// <returns>The reason.</returns>
    public static async Task<string> RefusedAsync(Task change)
    {
        var failure = await Assert.ThrowsAsync<SynodException>(() => change);
        Assert.False(failure.IsOutcomeUnknown, failure.Message);
        return failure.Message;
    }

    public static async Task UnknownAsync(Task change)
    {
        var failure = await Assert.ThrowsAsync<SynodException>(() => change);
        Assert.True(failure.IsOutcomeUnknown, failure.Message);
    }

    /// <returns>Null if the change was made.</returns>
    public static async Task<SynodException?> FailureOfAsync(Task change)
    {
        try
        {
            await change;
            return null;
        }
        catch (SynodException e)
        {
            return e;
        }
    }
}
