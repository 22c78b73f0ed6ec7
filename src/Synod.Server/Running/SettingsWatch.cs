using Synod.Hosting;
using Synod.Node.Checkup;
using Synod.Server.CommandLine;
using Synod.Server.Serving;
using Synod.Storage.Disks;

namespace Synod.Server.Running;

/// <summary>Reads the settings of a running node as its next start would. Its calls must not overlap.</summary>
/// <param name="started">The settings of the present start.</param>
/// <param name="running">What they amount to.</param>
/// <param name="gather">Reads the same flags and variables again, and the file as it is now.</param>
internal sealed class SettingsWatch(SettingSources started, ServeOptions running, Func<SettingSources> gather)
{
    /// <summary>A pipe can be read only once.</summary>
    private readonly bool _hasOnlyPlainFiles = started.Files.All(
        static path => File.Exists(path) && !(OperatingSystem.IsLinux() && LinuxCalls.IsSpecialFile(path)));

    private readonly DateTime _programTime = ProgramTime;
    private List<string?> _sameContents = [];

    private static DateTime ProgramTime =>
        Environment.ProcessPath is { } path ? File.GetLastWriteTimeUtc(path) : default;

    public NextStart Read()
    {
        try
        {
            var next = Compare();
            // Another release can have settings that this one does not know.
            return next.Problem.Length > 0 && ProgramTime != _programTime ? next with { Problem = "" } : next;
        }
#pragma warning disable CA1031 // No content of a file may stop a running member. It would stop the next start.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return new NextStart("", UrlSecrets.Mask(e.Message));
        }
    }

    private NextStart Compare()
    {
        var contents = _hasOnlyPlainFiles ? started.Files.Select(ContentOf).ToList() : [];
        if (contents.SequenceEqual(_sameContents))
        {
            return NextStart.Same;
        }
        var sources = gather();
        // A running member knows the others from its data, so their list needs no restart.
        var changed = started.Names.Union(sources.Names).Order(StringComparer.Ordinal).Where(
            name => name != ServeSettings.InitialCluster && started.Find(name)?.Text != sources.Find(name)?.Text);
        var next = new NextStart(string.Join(", ", changed), UrlSecrets.Mask(ProblemOf(sources) ?? ""));
        _sameContents = next == NextStart.Same ? contents : [];
        return next;
    }

    private static string? ContentOf(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            return null; // The reader of the settings gives the reason.
        }
    }

    private string? ProblemOf(SettingSources sources)
    {
        if (ServeOptionsReader.Read(sources, out var errors) is not { } next)
        {
            return errors[0];
        }
        if (next.Node.ClusterSecret != running.Node.ClusterSecret && next.Node.ClusterSecret is not null
            && running.Node.ClusterSecret is not null)
        {
            return "the secret in its file is not that of the running members";
        }
        if (next.Node.Name != running.Node.Name)
        {
            return $"its file has the name {next.Node.Name}";
        }
        try
        {
            NodeExposure.Require(NodeProcess.WithApis(next));
            return null;
        }
        catch (NodeStartException e)
        {
            return e.Message;
        }
    }
}
