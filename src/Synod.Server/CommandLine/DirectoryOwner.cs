using System.IO.Enumeration;
using Synod.Storage.Disks;

namespace Synod.Server.CommandLine;

/// <summary>
/// Lets a command of root keep the owner of a data directory, on Linux. Otherwise the service could not read the files
/// that the command has written. Dispose it after the directory is closed, also after a failure.
/// </summary>
internal sealed class DirectoryOwner(string directory) : IDisposable
{
    private const uint Root = 0;

    private readonly (uint User, uint Group)? _owner = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess
        ? LinuxCalls.OwnerOf(directory, followsLink: true)
        : null;

    /// <exception cref="UserErrorException">A file cannot be given to the owner.</exception>
    public void Dispose() => GiveBack();

    private void GiveBack()
    {
        if (!OperatingSystem.IsLinux() || _owner is not { User: not Root } owner || !Directory.Exists(directory))
        {
            return;
        }
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None };
        try
        {
            // The owner of the directory could lead a link to any file of root.
            var paths = new FileSystemEnumerable<string>(directory, static (ref each) => each.ToFullPath(), options)
            {
                ShouldRecursePredicate = static (ref each) => !each.Attributes.HasFlag(FileAttributes.ReparsePoint),
            };
            foreach (var path in paths)
            {
                if (LinuxCalls.OwnerOf(path, followsLink: false)?.User == Root)
                {
                    LinuxCalls.SetOwner(path, owner);
                }
            }
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            throw new UserErrorException(
                $"the files in {directory} must belong to its owner, so run chown -R before the start: {e.Message}",
                SynodCommandLine.ExitCodeFailure);
        }
    }
}
