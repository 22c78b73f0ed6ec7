namespace Synod.Repository.Tests;

/// <summary>The layers of docs/internals/architecture.md, checked against every project file.</summary>
public sealed class LayerTests
{
    private static readonly Dictionary<string, int> Layers = new()
    {
        ["Synod.Paxos"] = 0,
        ["Synod.Primitives"] = 0,
        ["Synod.Coordination"] = 0,
        ["Synod.Paxos.Durable"] = 1,
        ["Synod.Contracts"] = 1,
        ["Synod.Protocol.Etcd"] = 1,
        ["Synod.Protocol.ZeroMq"] = 1,
        ["Synod.KeyValue"] = 4,
        ["Synod.TypedState"] = 2,
        ["Synod.Storage"] = 2,
        ["Synod.Transport"] = 2,
        ["Synod.Transport.ZeroMq"] = 3,
        ["Synod.Engine"] = 3,
        ["Synod.Registers"] = 3,
        ["Synod.Blobs"] = 4,
        ["Synod.Objects"] = 4,
        ["Synod.ZooKeeper"] = 4,
        ["Synod.Objects.FileStorage"] = 1,
        ["Synod.Objects.RocksDb"] = 5,
        ["Synod.Objects.Client"] = 5,
        ["Synod.Node"] = 5,
        ["Synod.Hosting"] = 6,
        ["Synod.Client"] = 5,
        ["Synod.Client.ZeroMq"] = 5,
        ["Synod.Aspire.Hosting"] = 0,
        ["Synod.DistributedLock"] = 6,
        ["Synod.Orleans"] = 6,
        ["Synod.Api.Console"] = 7,
        ["Synod.Api.Etcd"] = 7,
        ["Synod.Api.Redis"] = 7,
        ["Synod.Api.S3"] = 7,
        ["Synod.Api.ZeroMq"] = 7,
        ["Synod.Api.Zeo"] = 7,
        ["Synod.Api.ZooKeeper"] = 7,
        ["Synod.Server"] = 8,
        ["Synod.Embedding"] = 8,
        ["Synod.Objects.Embedding"] = 9,
    };

    /// <summary>Projects that may use I/O, clocks and threads, and the reason.</summary>
    private static readonly Dictionary<string, string> Impure = new()
    {
        ["Synod.Protocol.Etcd"] = "generated messages, which override GetHashCode",
        ["Synod.Primitives"] = "reads files and clocks",
        ["Synod.Paxos.Durable"] = "contains the real disks",
        ["Synod.Storage"] = "contains the real file system beside the pure recovery table",
        ["Synod.Transport"] = "contains the sockets",
        ["Synod.Transport.ZeroMq"] = "contains the sockets",
        ["Synod.Api.Console"] = "serves requests asynchronously",
        ["Synod.Api.Etcd"] = "serves requests asynchronously",
        ["Synod.Api.Redis"] = "serves requests asynchronously",
        ["Synod.Api.S3"] = "serves requests asynchronously",
        ["Synod.Blobs"] = "has async methods, which the simulator runs on one actor",
        ["Synod.Api.ZeroMq"] = "serves requests asynchronously",
        ["Synod.Api.Zeo"] = "serves requests asynchronously",
        ["Synod.Api.ZooKeeper"] = "serves requests asynchronously",
        ["Synod.Objects.FileStorage"] = "reads and writes files",
        ["Synod.Objects.RocksDb"] = "contains the database on disk",
        ["Synod.Client"] = "asynchronous, outside the nodes",
        ["Synod.Client.ZeroMq"] = "asynchronous, outside the nodes",
        ["Synod.Aspire.Hosting"] = "describes a container, outside the nodes",
        ["Synod.DistributedLock"] = "asynchronous, outside the nodes",
        ["Synod.Objects.Client"] = "asynchronous, outside the nodes",
        ["Synod.Orleans"] = "asynchronous, outside the nodes",
        ["Synod.Node"] = "has async methods and locks; eng/build/BannedSymbols.Node.txt keeps I/O and clocks out",
        ["Synod.Hosting"] = "gives nodes their threads, clocks, disks and sockets",
        ["Synod.Server"] = "reads the command line",
        ["Synod.Embedding"] = "serves applications asynchronously",
        ["Synod.Objects.Embedding"] = "serves applications asynchronously",
    };

    /// <summary>The folders of <c>src</c>. Each may use those before it.</summary>
    private static readonly string[] Groups = ["Core", "Stores", "Node", "Apis", "Packages"];

    private static readonly IReadOnlyList<ProjectFile> Projects = ProjectFile.In("src");
    private static readonly IReadOnlyList<ProjectFile> Tools = ProjectFile.In("tools");

    [Fact]
    public void Every_project_has_a_layer()
    {
        Assert.NotEmpty(Projects);
        Assert.Equal(Layers.Keys.Order(StringComparer.Ordinal), Projects.Select(project => project.Name).Order(
            StringComparer.Ordinal));
    }

    [Fact]
    public void References_point_strictly_down()
    {
        // Tools never run inside a node, so only the command line may use them.
        var wrong = from project in Projects
                    from reference in project.References
                    let isTool = Tools.Any(tool => tool.Name == reference)
                    where isTool ? project.Name != "Synod.Server" : Layers[reference] >= Layers[project.Name]
                    select $"{project.Name} -> {reference}";
        Assert.Empty(wrong);
    }

    [Fact]
    public void No_project_compiles_the_file_of_another() =>
        Assert.Empty(Projects.SelectMany(project => project.LinkedSources));

    [Fact]
    public void Only_the_server_is_outside_the_groups() =>
        Assert.Equal("Synod.Server", Assert.Single(Projects, project => !Groups.Contains(project.Group)).Name);

    [Fact]
    public void A_group_uses_only_itself_and_the_groups_below_it()
    {
        var wrong = from project in Projects
                    where Groups.Contains(project.Group)
                    from used in Projects
                    where project.References.Contains(used.Name)
                    where Array.IndexOf(Groups, used.Group) > Array.IndexOf(Groups, project.Group)
                    select $"{project.Group}/{project.Name} -> {used.Group}/{used.Name}";
        Assert.Empty(wrong);
    }

    [Fact]
    public void The_algorithms_need_the_base_class_library_only()
    {
        var paxos = Assert.Single(Projects, project => project.Name == "Synod.Paxos");
        Assert.Empty(paxos.References);
        Assert.Empty(paxos.Packages);
    }

    [Fact]
    public void The_explorer_needs_the_algorithms_only()
    {
        var explorer = Assert.Single(Tools, project => project.Name == "Synod.Explorer");
        Assert.Equal(["Synod.Paxos"], explorer.References);
    }

    [Theory]
    [InlineData("Synod.Embedding", "Objects Zeo ZooKeeper ZeroMq")]
    [InlineData("Synod.Objects.Embedding", "ZooKeeper ZeroMq")]
    public void An_application_gets_no_assembly_of_a_protocol_that_it_does_not_use(string package, string unused)
    {
        var used = ClosureOf(package).ToHashSet();
        Assert.Contains("Synod.Paxos", used);
        Assert.DoesNotContain(used, name => name.Split('.').Intersect(unused.Split(' ')).Any());
    }

    [Fact]
    public void Every_project_is_pure_unless_a_reason_is_given()
    {
        Assert.Empty(Projects.Where(project => !project.IsPure).Select(project => project.Name).Except(Impure.Keys));
        Assert.Empty(Projects.Where(project => project.IsPure).Select(project => project.Name).Intersect(Impure.Keys));
    }

    [Fact]
    public void Every_project_has_a_test_project_in_the_same_group()
    {
        var tests = ProjectFile.In("tests");
        // WebAssembly runs only in a browser, where the tests of the console use it.
        // The two small shared projects are tested through the projects that use them.
        string[] without = ["Synod.Explorer.Browser", "Synod.Coordination", "Synod.Primitives"];
        foreach (var project in Projects.Concat(Tools).Where(project => !without.Contains(project.Name)))
        {
            var mirror = Assert.Single(tests, test => test.Name == project.Name + ".Tests");
            Assert.Contains(project.Name, mirror.References);
            Assert.Equal(project.Group, mirror.Group);
        }
    }

    private static IEnumerable<string> ClosureOf(string name) =>
        Projects.Single(project => project.Name == name).References.SelectMany(ClosureOf).Append(name).Distinct();
}
