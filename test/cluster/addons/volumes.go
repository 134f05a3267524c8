package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

// class is the storage class whose claims get a volume, and the name of its provisioner.
const class, provisioner = "folders", "example.test/folders"

func init() {
	programs["volumes"] = newVolumesCommand
}

// newVolumesCommand gives each claim of the class a folder on the node, and removes the folder with the claim.
// Kubernetes' own provisioner of this kind makes folders that only root can write to.
func newVolumesCommand() *cobra.Command {
	var kubeconfig, node, folder string
	command := &cobra.Command{Use: "volumes", Args: cobra.NoArgs, RunE: func(*cobra.Command, []string) error {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
		if err != nil {
			return err
		}
		config.QPS, config.Burst = 500, 1000
		client, err := kubernetes.NewForConfig(config)
		if err != nil {
			return err
		}
		report := func(err error) {
			if err != nil && !errors.IsAlreadyExists(err) && !errors.IsNotFound(err) {
				log.Print(err)
			}
		}
		provide := func(object any) {
			claim := object.(*core.PersistentVolumeClaim)
			if claim.Status.Phase == core.ClaimPending && claim.Spec.VolumeName == "" && claim.Spec.StorageClassName != nil && *claim.Spec.StorageClassName == class {
				report(makeVolume(ctx, client, claim, node, filepath.Join(folder, string(claim.UID))))
			}
		}
		remove := func(object any) {
			volume := object.(*core.PersistentVolume)
			if volume.Status.Phase == core.VolumeReleased && volume.Spec.StorageClassName == class {
				report(os.RemoveAll(volume.Spec.Local.Path))
				report(client.CoreV1().PersistentVolumes().Delete(ctx, volume.Name, meta.DeleteOptions{}))
			}
		}
		shared := informers.NewSharedInformerFactory(client, 0)
		for informer, act := range map[cache.SharedIndexInformer]func(any){
			shared.Core().V1().PersistentVolumeClaims().Informer(): provide,
			shared.Core().V1().PersistentVolumes().Informer():      remove,
		} {
			_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{AddFunc: act, UpdateFunc: func(_, object any) { act(object) }})
			if err != nil {
				return err
			}
		}
		shared.Start(ctx.Done())
		<-ctx.Done()
		return nil
	}}
	command.Flags().StringVar(&kubeconfig, "kubeconfig", "", "how to reach the cluster")
	command.Flags().StringVar(&node, "hostname-override", "", "the name of this node")
	command.Flags().StringVar(&folder, "folder", "", "where the folders are made")
	return command
}

func makeVolume(ctx context.Context, client kubernetes.Interface, claim *core.PersistentVolumeClaim, node, path string) error {
	if err := os.MkdirAll(path, 0o777); err != nil {
		return err
	}
	if err := os.Chmod(path, 0o777); err != nil { // whatever the umask is
		return err
	}
	here := core.NodeSelectorTerm{MatchExpressions: []core.NodeSelectorRequirement{{Key: core.LabelHostname, Operator: core.NodeSelectorOpIn, Values: []string{node}}}}
	_, err := client.CoreV1().PersistentVolumes().Create(ctx, &core.PersistentVolume{
		ObjectMeta: meta.ObjectMeta{Name: "folder-" + string(claim.UID), Annotations: map[string]string{"pv.kubernetes.io/provisioned-by": provisioner}},
		Spec: core.PersistentVolumeSpec{
			StorageClassName:              class,
			AccessModes:                   claim.Spec.AccessModes,
			Capacity:                      claim.Spec.Resources.Requests,
			PersistentVolumeReclaimPolicy: core.PersistentVolumeReclaimDelete,
			PersistentVolumeSource:        core.PersistentVolumeSource{Local: &core.LocalVolumeSource{Path: path}},
			NodeAffinity:                  &core.VolumeNodeAffinity{Required: &core.NodeSelector{NodeSelectorTerms: []core.NodeSelectorTerm{here}}},
			ClaimRef:                      &core.ObjectReference{Kind: "PersistentVolumeClaim", Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
		},
	}, meta.CreateOptions{})
	return err
}
