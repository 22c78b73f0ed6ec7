using Microsoft.Extensions.Configuration;

namespace Synod.Client.Configuration;

/// <summary>Keys of the cluster as configuration.</summary>
/// <param name="prefix">The prefix of the keys, which is not part of the names.</param>
/// <param name="copyPath">The file with the last values.</param>
internal sealed class SynodConfigurationSource(string prefix, string copyPath) : IConfigurationSource
{
    public string CopyPath => copyPath;

    public IConfigurationProvider Build(IConfigurationBuilder builder) =>
        new SynodConfigurationProvider(prefix, Path.GetFullPath(CopyPath));
}
