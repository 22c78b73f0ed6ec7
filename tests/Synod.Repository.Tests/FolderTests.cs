using System.Text.RegularExpressions;

namespace Synod.Repository.Tests;

/// <summary>Which folders may use the types of which others.</summary>
public sealed partial class FolderTests
{
    private const string Stores = "src/Node/Synod.Node/Stores/";

    /// <summary>The list of all stores, the public types that have a member for a store, and their counters.</summary>
    private static readonly string[] MayNameStores =
    [
        Stores + "StoreKinds.cs",
        .. new[]
        {
            "Backup/BackupFile", "Backup/RecoveredNumbers", "ForwardedTypes", "HostedApis", "HostedNode", "NodeHost",
            "NodeHostOptions", "StandbyStores", "Stores/ImportedGroup", "Usage/Space/BucketSpace",
            "Usage/Space/RegisterWalk",
        }.Select(static name => $"src/Node/Synod.Hosting/{name}.cs"),
    ];

    /// <summary>The object store keeps its metadata in registers.</summary>
    [Theory]
    [InlineData("Groups", "Groups")]
    [InlineData("Registers", "Registers Blobs", "Synod.Registers", "StoreName.Registers", "RegisterCopy")]
    [InlineData("Blobs", "Blobs", "Synod.Blobs", "StoreName.Objects", "ChunkCopy")]
    public void Only_its_own_folder_names_a_store(string store, string folders, params string[] furtherNames)
    {
        var names = Repository.Files(Stores + store, ".cs").SelectMany(TypesIn).Concat(furtherNames).ToList();
        Assert.True(names.Count > furtherNames.Length);
        var found = from file in Repository.Files("src/Node/Synod.Node", ".cs")
                        .Concat(Repository.Files("src/Node/Synod.Hosting", ".cs"))
                    where !folders.Split(' ').Any(own => file.StartsWith($"{Stores}{own}/", StringComparison.Ordinal))
                    let code = CodeOf(file)
                    from name in names
                    where Regex.IsMatch(code, $@"\b{Regex.Escape(name)}\b") && !MayNameStores.Contains(file)
                    select $"{file}: {name}";
        Assert.Empty(found);
    }

    /// <summary>These parts could be projects of their own, and keep that border (decision 0013).</summary>
    [Theory]
    [InlineData("Core/Synod.Engine", "Discovery", "Discovery")]
    [InlineData("Core/Synod.Engine", "Lifecycle", "Lifecycle Membership Proofs")]
    public void Only_some_folders_of_a_project_name_a_namespace(string project, string name, string folders)
    {
        var users = from file in Repository.Files($"src/{project}", ".cs")
                    where Regex.IsMatch(CodeOf(file), $@"\b{Regex.Escape(name)}[.;]")
                    select file.Split('/')[3];
        Assert.Equal(folders.Split(' '), users.Distinct().Order(StringComparer.Ordinal));
    }

    /// <summary>A public type keeps its namespace when its file moves (decision 0013).</summary>
    [Fact]
    public void An_internal_type_has_the_namespace_of_its_folder()
    {
        var wrong = from project in ProjectFile.In("src").Concat(ProjectFile.In("tools"))
                    let folder = project.FilePath[..project.FilePath.LastIndexOf('/')]
                    from file in Repository.Files(folder, ".cs")
                    let text = Repository.Read(file)
                    let expected = project.RootNamespace + file[folder.Length..file.LastIndexOf('/')].Replace('/', '.')
                    where text.Contains("\ninternal ", StringComparison.Ordinal)
                        && !text.Contains("\npublic ", StringComparison.Ordinal)
                        && !text.Contains($"namespace {expected};", StringComparison.Ordinal)
                    select file;
        Assert.Empty(wrong);
    }

    [Fact]
    public void The_folders_of_the_host_have_no_cycle()
    {
        var files = Repository.Files("src/Node/Synod.Hosting", ".cs")
            .ToLookup(static file => file.Split('/') is [_, _, _, var folder, _, ..] ? folder : ".");
        var folderOf = files.SelectMany(static folder => folder.SelectMany(TypesIn).Select(type => (type, folder.Key)))
            .ToLookup(static each => each.type, static each => each.Key);
        var uses = files.ToDictionary(
            static folder => folder.Key,
            folder => folder.SelectMany(static file => Name().Matches(CodeOf(file)))
                .SelectMany(name => folderOf[name.Value]).Except([folder.Key]).ToList());
        Assert.Contains("Http", uses["."]);

        while (uses.Keys.FirstOrDefault(folder => !uses[folder].Exists(uses.ContainsKey)) is { } lowest)
        {
            uses.Remove(lowest);
        }

        Assert.Empty(uses.Select(static left => $"{left.Key} uses {string.Join(", ", left.Value)}"));
    }

    private static IEnumerable<string> TypesIn(string file) =>
        Declaration().Matches(Repository.Read(file)).Select(static match => match.Groups[1].Value);

    private static string CodeOf(string file) => SourceText.WithoutCommentsAndLiterals(Repository.Read(file));

    [GeneratedRegex(
        @"^(?:public|internal) [a-z ]*(?:class|record|interface|enum|struct) ([A-Z]\w+)", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"(?<![.\w])[A-Z]\w+")]
    private static partial Regex Name();
}
