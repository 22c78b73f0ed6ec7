namespace Synod.Repository.Tests;

/// <summary>
/// The pure projects behave the same in every run: no concurrency, and no collection ordered by hashes.
/// </summary>
public sealed class PurityTests
{
    /// <summary>Finds watchers. It is never enumerated, and watchers are not replicated.</summary>
    private const string Exception = "src/Stores/Synod.KeyValue/Watches/WatcherIndex.cs: Dictionary<";

    private static readonly string[] PureProjects =
    [
        "Core/Synod.Paxos", "Core/Synod.Contracts", "Core/Synod.Coordination", "Core/Synod.Primitives/Json",
        "Stores/Synod.KeyValue", "Stores/Synod.TypedState", "Apis/Synod.Protocol.ZeroMq",
    ];

    [Fact]
    public void Pure_projects_have_no_forbidden_word()
    {
        var found = from project in PureProjects
                    from file in Repository.Files("src/" + project, ".cs")
                    from word in SourceText.ForbiddenIn(Repository.Read(file))
                    select $"{file}: {word}";
        Assert.Equal([Exception], found);
    }

    [Theory]
    [InlineData("async void Foo() { }", "async")]
    [InlineData("x = await y;", "await")]
    [InlineData("lock (this) { }", "lock (")]
    [InlineData("lock(_gate) { }", "lock (")]
    [InlineData("Dictionary<int, int> x;", "Dictionary<")]
    [InlineData("IReadOnlySet<int> x = new HashSet<int>();", "HashSet<")]
    public void The_search_finds_each_word(string source, string word) =>
        Assert.Equal([word], SourceText.ForbiddenIn(source));

    [Theory]
    [InlineData("// no lock (at all)")]
    [InlineData("/* await\nnothing */ int x;")]
    [InlineData("var s = \"async \\\" await\";")]
    [InlineData("SortedDictionary<int, int> x; Block(3); IReadOnlyDictionary<int, int> y;")]
    [InlineData("var c = '\"'; var d = '\\''; // \" await")]
    public void The_search_skips_comments_literals_and_longer_words(string source) =>
        Assert.Empty(SourceText.ForbiddenIn(source));
}
