using System.Text.RegularExpressions;

namespace Synod.Repository.Tests;

/// <summary>The checklist, the scenarios and the claims list the tests that carry their attributes.</summary>
public sealed partial class TestListingTests
{
    private const string Claims = "tests/claims.md";

    [Theory]
    [InlineData("tests/checklist.md", "Checklist")]
    [InlineData("tests/scenarios.md", "Scenario")]
    [InlineData(Claims, "Claim")]
    public void A_page_lists_the_tests_that_name_it(string path, string attribute) =>
        Approval.Check(path, Generate(path, attribute));

    [Fact]
    public void A_claim_has_a_test_and_is_still_on_its_page()
    {
        var claims = Generate(Claims, "Claim").Split("\n### ")[1..];
        Assert.NotEmpty(claims);
        Assert.All(claims, static claim =>
        {
            Assert.True(claim.Contains("\n- [", StringComparison.Ordinal), "No test has this claim's attribute.");
            var quotations = Quotation().Matches(claim);
            Assert.True(quotations.Count > 0, "The claim has no line \"> [PAGE](../PAGE): quotation\".");
            foreach (var (page, words) in quotations.Select(each => (each.Groups[1].Value, each.Groups[2].Value)))
            {
                Assert.True(
                    Repository.Read(page).Contains(words, StringComparison.Ordinal),
                    $"{page} no longer says \"{words}\". Quote the new sentence in {Claims}, or remove the claim.");
            }
        });
    }

    [Fact]
    public void A_test_is_found_with_all_its_numbers()
    {
        const string source = """
            [Checklist("P1", "26")]
            [Theory]
            [InlineData(1)]
            public async Task A_promise_is_kept(int number) { }

            [Fact]
            public void Another_one() { }
            """;
        Assert.Equal(
            [new("P1", "A_promise_is_kept", "a.cs"), new ListedTest("26", "A_promise_is_kept", "a.cs")],
            TestListing.Find("Checklist", "a.cs", source));
        Assert.Empty(TestListing.Find("Scenario", "a.cs", source));
    }

    [Fact]
    public void Lists_are_generated_again_and_the_text_stays()
    {
        const string page =
            "# Title\n\n- [kept](x)\n\n### 1: One\n\nWhy.\n\n- [Old](../a.cs)\n\n### 2: Two\n\n- [Gone](../a.cs)\n";
        Assert.Equal(
            "# Title\n\n- [kept](x)\n\n### 1: One\n\nWhy.\n\n- [A b](../t.cs)\n- [C](../t.cs)\n\n### 2: Two\n",
            TestListing.Update(page, [new("1", "C", "t.cs"), new("1", "A_b", "t.cs")]));
    }

    [Fact]
    public void A_number_without_a_heading_is_an_error()
    {
        var error = Assert.Throws<InvalidOperationException>(
            () => TestListing.Update("### 1: One\n", [new("7", "A", "t.cs")]));
        Assert.EndsWith(": 7", error.Message, StringComparison.Ordinal);
    }

    private static string Generate(string path, string attribute)
    {
        var tests = Repository.Files("tests", ".cs")
            .Where(file => !file.StartsWith("tests/Synod.Repository.Tests/", StringComparison.Ordinal))
            .SelectMany(file => TestListing.Find(attribute, file, Repository.Read(file)));
        return TestListing.Update(Repository.Read(path).ReplaceLineEndings("\n"), tests);
    }

    [GeneratedRegex(@"^> \[[^]]+\]\(\.\./([^)]+)\): (.+)$", RegexOptions.Multiline)]
    private static partial Regex Quotation();
}
