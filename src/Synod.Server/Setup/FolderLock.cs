using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>Lets commands take turns. Otherwise a user could get one's key with another one's certificate.</summary>
internal static class FolderLock
{
    private const int AttemptsMax = 600;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <exception cref="UserErrorException">The folder is not writable, or stays locked.</exception>
    public static async Task<IDisposable> TakeAsync(string folder)
    {
        var file = Path.Combine(folder, ".lock");
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return new FileStream(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            }
            catch (IOException) when (attempt < AttemptsMax && File.Exists(file))
            {
                await Task.Delay(Pause).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new UserErrorException(e.Message, SynodCommandLine.ExitCodeFailure);
            }
        }
    }
}
