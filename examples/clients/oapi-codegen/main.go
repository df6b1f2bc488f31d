// Calls a manager with a client from oapi-codegen. Usage: API_CREDENTIAL=... go run . URL CA_FILE
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"math"
	"net/http"
	"os"

	wgfabric "example/generated"
)

func main() {
	pem, err := os.ReadFile(os.Args[2])
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	https := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	authenticate := wgfabric.WithRequestEditorFn(func(_ context.Context, request *http.Request) error {
		request.Header.Set("Authorization", "Bearer "+os.Getenv("API_CREDENTIAL"))
		return nil
	})
	client, err := wgfabric.NewClientWithResponses(os.Args[1], wgfabric.WithHTTPClient(https), authenticate)
	check(err)
	ctx := context.Background()

	nodes, err := client.ListNodesWithResponse(ctx, nil)
	check(err)
	for _, node := range nodes.JSON200.Items {
		fmt.Printf("node %s has role %s\n", node.Name, node.Role)
	}
	pools, err := client.ListPoolsWithResponse(ctx, nil)
	check(err)
	for _, pool := range pools.JSON200.Items {
		fmt.Printf("pool %s has about 2^%.0f addresses\n", pool.Pool, math.Log2(pool.Size))
	}

	request := wgfabric.CreateTokenRequest{Role: "peer", TtlSeconds: new(int64(600))}
	params := &wgfabric.CreateTokenParams{IdempotencyKey: new(rand.Text())}
	created, err := client.CreateTokenWithResponse(ctx, params, request)
	check(err)
	token := created.JSON201
	fmt.Printf("token is %s for %.0f minutes\n", token.State, token.Expires.Sub(token.Created).Minutes())
	retry, err := client.CreateTokenWithResponse(ctx, params, request)
	check(err)
	fmt.Println("retry returned the same token:", retry.JSON201.Id == token.Id)
	revoked, err := client.RevokeTokenWithResponse(ctx, token.Id, nil)
	check(err)
	fmt.Println("token is", revoked.JSON200.State)

	policy := wgfabric.AccessPolicy{Rules: []wgfabric.AccessRule{{From: []string{"tag:web"}, To: []string{"tag:db"}}}}
	impact, err := client.TestPolicyWithResponse(ctx, nil, policy)
	check(err)
	fmt.Printf("policy has %d rule\n", impact.JSON200.Rules)

	quarantine := wgfabric.QuarantineRequest{Reason: "lost laptop"}
	rejected, err := client.QuarantineNodeWithResponse(ctx, "no-such-node", nil, quarantine)
	check(err)
	problem := rejected.ApplicationproblemJSON404
	fmt.Println("error", problem.Status, problem.Type)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
