// These tests need the executable and a browser.
[assembly: AssemblyTrait("Category", "System")]
